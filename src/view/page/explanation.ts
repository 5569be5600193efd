/** The explanation of a shrunk run, with the rows and the cause that the terminal shows. */

import { formatRowTime, type Explanation } from "../../harness/verdict/explanation.ts";
import { element } from "./dom.ts";

export function explanationBox({ rows, symptom, cause }: Explanation): HTMLElement {
  const tableRows = rows.map((row) =>
    element("tr", {}, [
      element("td", { text: formatRowTime(row) }),
      element("td", { text: row.node }),
      element("td", {}, [
        element("span", { text: row.text }),
        ...row.effects.map((effect, index, { length }) =>
          element("span", { class: "note", text: index + 1 < length ? `${effect},` : effect }),
        ),
      ]),
    ]),
  );
  const paragraphs = [symptom, cause].filter((text) => text !== "");
  const attributes = { role: "group", "aria-label": "Explanation" };
  return element("div", { class: "explanation", ...attributes }, [
    element("table", {}, [element("tbody", {}, tableRows)]),
    ...paragraphs.flatMap(paragraph),
  ]);
}

/** Any lines after the first quote a node's output or list dependencies, so they keep their layout. */
function paragraph(text: string): readonly HTMLElement[] {
  const [first = "", ...rest] = text.split("\n");
  const quoted = rest.length === 0 ? [] : [element("pre", { text: rest.join("\n") })];
  return [element("p", { text: first }), ...quoted];
}
