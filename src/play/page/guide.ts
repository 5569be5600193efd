/**
 * The lesson panel: shows a question, takes a guess, then reveals the measured answer and an
 * exercise.
 */

import { type RunView } from "../../view/run/run.ts";
import { button, element, select } from "../../view/page/dom.ts";
import { gradeGuess, type Answer } from "../answers.ts";
import { LESSONS, type Lesson } from "../lessons.ts";
import { isLessonModified, reveal, shownRuns } from "../state.ts";
import { followLink } from "./location.ts";
import { type Store } from "./store.ts";

/** Terms with their definitions. Each pair reads as one sentence. */
type Glossary = readonly (readonly [term: string, definition: string])[];

const LEGEND: Glossary = [
  ["Circles", "are nodes. Each is a program running on its own machine."],
  ["Dots", "are messages in flight."],
  ["Arrows", "in the diagram are the same messages as the dots. Time runs from left to right."],
  ["Rings", "fill up as a node receives values. Each side of a partition has its own colour."],
];

/**
 * Terms that the legend does not cover. The introduction lists them last, because a newcomer does
 * not need them right away.
 */
const TERMS: Glossary = [
  [
    "The top line",
    "shows the gossip strategy, such as flood, and the verdict: Valid if no value was lost.",
  ],
  ["An operation", "is a client request: a broadcast or a read."],
  [
    "Latency",
    "is the time from a value's acknowledgement to the last read that lacks the value, or 0 ms if no read lacks it.",
  ],
];

/** The source code of each strategy, by name. */
type SourceCode = Readonly<Record<string, string>>;

/** Opens a lesson, or opens the introduction if `lesson` is undefined. */
type OpenLesson = (lesson: Lesson | undefined) => void;

export function lessonPanel(store: Store, code: SourceCode): HTMLElement {
  const open: OpenLesson = (lesson) => followLink(store, lesson ? `lesson=${lesson.name}` : "");
  const titles = LESSONS.map(({ name, title }, index) => [name, `${index + 1}. ${title}`] as const);
  const choice = select([["", "Introduction"], ...titles], "", (name) =>
    open(LESSONS.find((each) => each.name === name)),
  );
  choice.setAttribute("aria-label", "Lesson");
  const next = button("", {}, () => open(nextLesson(store.state.visit.lesson)));
  const body = element("div", { class: "lesson" });
  const root = element("aside", { class: "lessons", "aria-label": "Lessons" }, [
    element("div", { class: "group lessons-head" }, [choice, next]),
    body,
  ]);
  let view: LessonView | undefined;

  store.watch(
    ({ areLessonsShown }) => areLessonsShown,
    (areShown) => (root.hidden = !areShown),
  );
  store.watch(
    ({ visit }) => visit,
    ({ lesson }) => {
      choice.value = lesson?.name ?? "";
      next.textContent = lesson === LESSONS.at(-1) ? "Done" : "Next";
      next.title = nextLesson(lesson)?.title ?? "Experiment on your own";
      view = lesson && new LessonView(lesson, code, () => store.dispatch(reveal));
      view?.setAwaitingGuess(store.state.isAwaitingGuess);
      body.replaceChildren(...(view?.parts ?? introduction(open)));
      body.scrollTop = 0;
    },
  );
  store.watch(
    ({ isAwaitingGuess }) => isAwaitingGuess,
    (isAwaiting) => view?.setAwaitingGuess(isAwaiting),
  );
  store.watch(shownRuns, (runs) => {
    const [run, other] = runs ?? [];
    if (run === undefined || store.state.isAwaitingGuess) return;
    view?.showResult(run, other ?? run, isLessonModified(store.state));
  });
  return root;
}

/** One lesson's text, question and answer. */
class LessonView {
  readonly parts: readonly HTMLElement[];
  readonly #lesson: Lesson;
  readonly #code: SourceCode;
  readonly #form: HTMLElement;
  readonly #answer = element("div", { class: "answer", "aria-live": "polite", tabindex: -1 });
  readonly #source = element("details");
  #guess: number | string | undefined;
  /**
   * The answer for the lesson's unmodified experiment. It stays undefined if the user opened a link
   * to a modified experiment, because the unmodified one has not run.
   */
  #original: Answer | undefined;

  constructor(lesson: Lesson, code: SourceCode, onGuess: () => void) {
    this.#lesson = lesson;
    this.#code = code;
    this.#form = guessForm(lesson.guess, (guess) => {
      this.#guess = guess;
      onGuess();
    });
    const { url, text } = lesson.link;
    this.parts = [
      ...lesson.text.map(paragraph),
      element("p", { class: "question", text: lesson.question }),
      this.#form,
      this.#answer,
      element("a", { href: url, target: "_blank", rel: "noreferrer", text }),
      this.#source,
    ];
    this.#showSource(lesson.experiment.strategy);
  }

  setAwaitingGuess(isAwaiting: boolean): void {
    this.#form.hidden = !isAwaiting;
    // After a guess, the answer stays hidden until `showResult` has measured the result.
    if (this.#guess === undefined) this.#answer.hidden = isAwaiting;
  }

  /**
   * Measures the answer and shows it. If the lesson compares two strategies, `other` is the run of
   * the second strategy. Otherwise `other` is the same as `run`. `isModified` is true if the user
   * has changed the lesson's experiment.
   */
  showResult(run: RunView, other: RunView, isModified: boolean): void {
    const measured = this.#lesson.measure(run, other);
    if (!isModified) this.#original = measured;
    this.#showSource(run.record.name);
    this.#answer.replaceChildren(
      ...(isModified ? [heading("With your change"), paragraph(measured.text)] : []),
      ...this.#originalAnswer(isModified ? "Without your change" : "Result"),
      heading("Try it"),
      paragraph(this.#lesson.exercise),
    );
    // When the answer is first revealed, move the focus to it for keyboard and screen reader users.
    if (!this.#answer.hidden) return;
    this.#answer.hidden = false;
    this.#answer.focus();
  }

  #originalAnswer(title: string): readonly HTMLElement[] {
    if (this.#original === undefined) return [];
    const { value, text } = this.#original;
    const { guess: format, explanation } = this.#lesson;
    const unit = "unit" in format ? ` ${format.unit}` : "";
    const grade = this.#guess === undefined ? undefined : gradeGuess(this.#guess, value, unit);
    return [
      heading(title),
      ...(grade === undefined ? [] : [element("p", { class: "grade", text: grade })]),
      element("p", { class: "measured", text }),
      element("p", { text: explanation }),
    ];
  }

  #showSource(strategy: string): void {
    this.#source.replaceChildren(
      element("summary", { text: `Source code of the ${strategy} strategy` }),
      element("pre", { text: (this.#code[strategy] ?? "").trim(), tabindex: 0 }),
    );
  }
}

/**
 * Returns the lesson that follows `lesson`. Undefined stands for the introduction, which comes
 * before the first lesson and again after the last.
 */
function nextLesson(lesson: Lesson | undefined): Lesson | undefined {
  return LESSONS[lesson === undefined ? 0 : LESSONS.indexOf(lesson) + 1];
}

function introduction(onSelect: OpenLesson): readonly HTMLElement[] {
  const items = LESSONS.map((lesson) =>
    element("li", {}, [button(lesson.title, { class: "link" }, () => onSelect(lesson))]),
  );
  return [
    paragraph(
      "A client sends a value to one node. That node forwards it to others, which forward it in turn " +
        "until every node has it. This is called gossip.",
    ),
    list(LEGEND),
    paragraph("Try to break the cluster, or work through ten short lessons:"),
    element("ol", {}, items),
    list(TERMS),
  ];
}

/** Builds a number input, or one button per choice for a multiple-choice question. */
function guessForm(
  guess: Lesson["guess"],
  onSubmit: (guess: number | string) => void,
): HTMLElement {
  if ("choices" in guess) {
    const buttons = guess.choices.map((text) => button(text, {}, () => onSubmit(text)));
    const attributes = { class: "guess", role: "group", "aria-label": "Your guess" };
    return element("div", attributes, buttons);
  }
  const input = element("input", {
    type: "number",
    step: "any",
    required: true,
    "aria-label": `Your guess, ${guess.unit}`,
  });
  const form = element("form", { class: "guess group" }, [
    input,
    element("span", { text: guess.unit }),
    element("button", { type: "submit", class: "primary", text: "Guess and run" }),
  ]);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    onSubmit(input.valueAsNumber);
  });
  return form;
}

function heading(text: string): HTMLElement {
  return element("h3", { text });
}

function list(glossary: Glossary): HTMLElement {
  const items = glossary.map(([term, definition]) =>
    element("li", {}, [element("strong", { text: term }), new Text(` ${definition}`)]),
  );
  return element("ul", {}, items);
}

/** Builds a paragraph. Any text between a pair of asterisks becomes bold. */
function paragraph(text: string): HTMLElement {
  const parts = text
    .split("*")
    .map((part, index) => (index % 2 === 0 ? new Text(part) : element("strong", { text: part })));
  return element("p", {}, parts);
}
