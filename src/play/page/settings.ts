/**
 * The settings form and the step editor. Form fields are named after their URL parameters, so the
 * form is parsed by the same code as a shared URL.
 */

import { parseScenario, ScenarioError } from "../../harness/run/faults/scenario.ts";
import { button, element, labelled } from "../../view/page/dom.ts";
import { parseFragment } from "../url-fragment.ts";
import {
  nodesOf,
  OWN,
  SETTINGS,
  formatSettings,
  type Experiment,
  type Setting,
} from "../experiment.ts";
import { edit, currentExperiment } from "../state.ts";
import { formatLines } from "../steps.ts";
import { type Store } from "./store.ts";

/** The "New seed" button picks seeds below this limit, so that they are short and easy to share. */
const SEED_LIMIT = 10_000;

/**
 * Builds the form, which reruns the experiment after each edit. eddy's strategies support only the
 * broadcast workload, so the strategy fields are hidden if the user's own node runs any other
 * workload.
 */
export function settingsForm(store: Store): HTMLElement {
  const { own } = store.state;
  const newSeed = button("New seed", { title: "Run the same test with a different seed" }, () =>
    change(store, { seed: Math.floor(Math.random() * SEED_LIMIT) }),
  );
  const { strategy, flushMs, fanout, versus, versusFlushMs, versusFanout, ...test } = SETTINGS;
  const { hasDisks, seed, faults, nemesisIntervalSeconds, ...others } = test;
  const choices = [...(own ? [[OWN, own.name] as const] : []), ...(strategy.choices ?? [])];
  const hidden = own !== undefined && own.workload !== "broadcast";
  const attributes = { class: "contender controls", hidden };
  const root = element("form", { class: "setup controls" }, [
    element("div", attributes, [{ ...strategy, choices }, flushMs, fanout].map(field)),
    element("div", attributes, [versus, versusFlushMs, versusFanout].map(field)),
    ...Object.values(others).map(field),
    ...checkboxes(hasDisks),
    element("div", { class: "group" }, [field(seed), newSeed]),
    element("fieldset", { class: "random-faults controls" }, [
      element("legend", { text: faults.label }),
      ...checkboxes(faults),
      field(nemesisIntervalSeconds),
    ]),
  ]);
  root.addEventListener("submit", (event) => event.preventDefault());
  root.addEventListener("change", () => {
    if (!root.reportValidity()) return;
    const { steps, names } = currentExperiment(store.state);
    store.dispatch(edit, { ...readForm(root), steps, names });
    // Refill the form even if the experiment is unchanged, so that "05", for example, becomes "5".
    fillForm(root, currentExperiment(store.state));
  });
  store.watch(currentExperiment, (experiment) => fillForm(root, experiment));
  return root;
}

function change(store: Store, fields: Partial<Experiment>): void {
  store.dispatch(edit, { ...currentExperiment(store.state), ...fields });
}

/**
 * Copies the experiment into the form. Fields that do not apply are disabled, and the stylesheet
 * hides disabled fields.
 */
function fillForm(form: HTMLFormElement, experiment: Experiment): void {
  const texts = new Map(formatSettings(experiment).map(([{ key }, text]) => [key, text]));
  for (const { key, applies } of Object.values(SETTINGS)) {
    for (const input of form.querySelectorAll<HTMLInputElement>(`[name="${key}"]`)) {
      const text = texts.get(key) ?? "";
      if (input.type === "checkbox") input.checked = text.split(",").includes(input.value);
      else input.value = text;
      input.disabled = applies?.(experiment) === false;
    }
  }
}

function readForm(form: HTMLFormElement): Experiment {
  const data = new FormData(form);
  const pairs = [...new Set(data.keys())].map((key) => [key, data.getAll(key).join(",")]);
  const params = new URLSearchParams(pairs.filter(([, text]) => text !== ""));
  return parseFragment(`${params}`).experiment;
}

/**
 * Builds an `<input type="number">` or a `<select>`. The browser's form validation checks that a
 * number is in range.
 */
function field(setting: Setting<unknown>): HTMLElement {
  const { key, label, unit = "", hint, placeholder, limits, choices = [] } = setting;
  const attributes = { type: "number", name: key, placeholder, required: !placeholder, ...limits };
  const options = choices.map(([value, text]) => element("option", { value, text }));
  const control = limits ? element("input", attributes) : element("select", { name: key }, options);
  const wrapper = labelled(label, control, hint);
  wrapper.append(unit);
  return wrapper;
}

function checkboxes({ key, choices = [] }: Setting<unknown>): readonly HTMLElement[] {
  return choices.map(([value, text]) => {
    const box = element("input", { type: "checkbox", name: key, value });
    return element("label", {}, [box, element("span", { text })]);
  });
}

const STEPS_NOTE =
  "Steps are scripted faults and requests, each at a given time. You can also add a step on the " +
  "map: click a node, or draw a line across the map.";

/** Builds a text editor for the steps, one per line. */
export function stepsEditor(store: Store): HTMLElement {
  const text = element("textarea", {
    rows: 4,
    spellcheck: "false",
    autocomplete: "off",
    placeholder: "2s cut n1,n2 from rest",
    "aria-label": "Steps, one per line",
    "aria-describedby": "steps-problem",
  });
  const problem = element("p", { id: "steps-problem", class: "problem", role: "alert" });
  const root = element("div", { class: "steps" }, [
    element("p", { class: "note", text: STEPS_NOTE }),
    text,
    problem,
    element("div", { class: "group" }, [
      button("Run these steps", {}, read),
      button("Remove all steps", {}, () => change(store, { steps: [] })),
    ]),
  ]);
  text.addEventListener("change", read);
  text.addEventListener("keydown", (event) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) read();
  });

  function read(): void {
    try {
      const steps = parseScenario(text.value, nodesOf(currentExperiment(store.state)));
      showError("");
      change(store, { steps });
    } catch (error) {
      if (!(error instanceof ScenarioError)) throw error;
      showError(`${error.message}.`);
    }
  }

  function showError(message: string): void {
    problem.textContent = message;
    text.setAttribute("aria-invalid", `${message !== ""}`);
  }

  store.watch(currentExperiment, ({ steps }) => {
    text.value = formatLines(steps);
    text.rows = Math.min(12, Math.max(4, steps.length + 1));
    showError("");
  });
  return root;
}
