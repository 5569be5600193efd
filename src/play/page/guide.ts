/** The lesson panel: shows a question, takes a guess, then reveals the measured answer and an exercise. */

import { type Run } from "../../view/run/run.ts";
import { button, element, select } from "../../view/page/dom.ts";
import { gradeGuess, type Answer } from "../answers.ts";
import { LESSONS, type Lesson } from "../lessons.ts";

/** Terms with their definitions. Each pair reads as one sentence. */
type Glossary = readonly (readonly [term: string, definition: string])[];

const LEGEND: Glossary = [
  ["Circles", "are nodes. Each is a program running on its own machine."],
  ["Dots", "are messages in flight."],
  ["Arrows", "in the diagram are the same messages. Time runs from left to right."],
  ["Rings", "fill up as a node receives values. Each side of a partition has its own colour."],
];

/** Listed after the lessons, because a newcomer does not need them right away. */
const TERMS: Glossary = [
  [
    "The top line",
    "shows the gossip strategy, such as flood, and the verdict: Valid if no value was lost.",
  ],
  ["An operation", "is a client request: a broadcast or a read."],
  [
    "Latency",
    "is the time from acknowledging a value until the last read that misses it, or 0 ms if none does.",
  ],
];

interface GuideOptions {
  /** The source code of each strategy, by name. */
  readonly code: Readonly<Record<string, string>>;
  /** Called when the user selects a lesson, or with undefined for the introduction. */
  readonly onSelect: (lesson: Lesson | undefined) => void;
  /** Called once the user has guessed, so that the run can be revealed. */
  readonly onGuess: () => void;
}

interface Guide {
  readonly root: HTMLElement;
  /** Shows a lesson or the introduction. With `isWaiting`, the answer stays hidden until the user guesses. */
  show(lesson: Lesson | undefined, isWaiting: boolean): void;
  /** Shows the answer for these runs. `isModified` is true if the user has changed the lesson's experiment. */
  showResult(run: Run, other: Run, isModified: boolean): void;
}

export function makeGuide({ code, onSelect, onGuess }: GuideOptions): Guide {
  const titles = LESSONS.map(({ name, title }, index) => [name, `${index + 1}. ${title}`] as const);
  const choice = select([["", "Introduction"], ...titles], "", (name) =>
    onSelect(LESSONS.find((each) => each.name === name)),
  );
  choice.setAttribute("aria-label", "Lesson");
  const next = button("", {}, () => onSelect(nextLesson(lesson)));
  const body = element("div", { class: "lesson" });
  const root = element("aside", { class: "lessons", "aria-label": "Lessons" }, [
    element("div", { class: "group lessons-head" }, [choice, next]),
    body,
  ]);
  let lesson: Lesson | undefined;
  let guess: number | string | undefined;
  let measured: Answer | undefined;
  let measuredWithChange: Answer | undefined;
  let answer = element("div");
  let sourceCode = element("details");

  function show(shown: Lesson | undefined, isWaiting: boolean): void {
    lesson = shown;
    guess = undefined;
    measured = undefined;
    measuredWithChange = undefined;
    choice.value = lesson?.name ?? "";
    next.textContent = lesson === LESSONS.at(-1) ? "Done" : "Next";
    next.title = nextLesson(lesson)?.title ?? "Experiment on your own";
    const attributes = { class: "answer", "aria-live": "polite", tabindex: -1 };
    answer = element("div", { ...attributes, hidden: isWaiting });
    sourceCode = element("details");
    if (lesson !== undefined) showSourceCode(lesson.experiment.strategy);
    body.replaceChildren(
      ...(lesson === undefined ? introduction(onSelect) : renderLesson(lesson, isWaiting)),
    );
    body.scrollTop = 0;
  }

  function renderLesson(lesson: Lesson, isWaiting: boolean): readonly HTMLElement[] {
    const { url, text } = lesson.link;
    const form = guessForm(lesson.guess, (value) => {
      guess = value;
      form.remove();
      onGuess();
    });
    return [
      ...lesson.text.map(paragraph),
      element("p", { class: "question", text: lesson.question }),
      ...(isWaiting ? [form] : []),
      answer,
      element("a", { href: url, target: "_blank", rel: "noreferrer", text }),
      sourceCode,
    ];
  }

  function showSourceCode(strategy: string): void {
    sourceCode.replaceChildren(
      element("summary", { text: `Source code of the ${strategy} strategy` }),
      element("pre", { text: (code[strategy] ?? "").trim(), tabindex: 0 }),
    );
  }

  /** A link to a modified experiment never runs the original, so `measured` may be undefined. */
  function showAnswer(): void {
    if (lesson === undefined) return;
    const parts: HTMLElement[] = [];
    if (measuredWithChange !== undefined) {
      parts.push(heading("With your change"), paragraph(measuredWithChange.text));
    }
    if (measured !== undefined) {
      parts.push(heading(measuredWithChange ? "Without your change" : "Result"));
      if (guess !== undefined) {
        const unit = "unit" in lesson.guess ? ` ${lesson.guess.unit}` : "";
        const text = gradeGuess(guess, measured.value, unit);
        parts.push(element("p", { class: "grade", text }));
      }
      parts.push(
        element("p", { class: "measured", text: measured.text }),
        element("p", { text: lesson.explanation }),
      );
    }
    answer.replaceChildren(...parts, heading("Try it"), paragraph(lesson.exercise));
  }

  return {
    root,
    show,
    showResult: (run, other, isModified) => {
      if (lesson === undefined) return;
      const result = lesson.measure(run, other);
      measuredWithChange = isModified ? result : undefined;
      if (!isModified) measured = result;
      showSourceCode(run.record.name);
      showAnswer();
      // When the answer is first revealed, move the focus to it for keyboard and screen reader users.
      if (!answer.hidden) return;
      answer.hidden = false;
      answer.focus();
    },
  };
}

/** Cycles through the lessons. Undefined is the introduction, which comes first and follows the last lesson. */
function nextLesson(lesson: Lesson | undefined): Lesson | undefined {
  return LESSONS[lesson === undefined ? 0 : LESSONS.indexOf(lesson) + 1];
}

function introduction(onSelect: GuideOptions["onSelect"]): readonly HTMLElement[] {
  const items = LESSONS.map((lesson) =>
    element("li", {}, [button(lesson.title, { class: "link" }, () => onSelect(lesson))]),
  );
  return [
    paragraph(
      "A client sends a value to one node. That node forwards it to others, which forward it in turn " +
        "until every node has it. This is called gossip.",
    ),
    list(LEGEND),
    paragraph("Try to break it, or work through ten short lessons:"),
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

/** Renders text between asterisks in bold. */
function paragraph(text: string): HTMLElement {
  const parts = text
    .split("*")
    .map((part, index) => (index % 2 === 0 ? new Text(part) : element("strong", { text: part })));
  return element("p", {}, parts);
}
