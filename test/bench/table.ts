/** Prints the benchmarks' tables, one row at a time. */

export type RowPrinter = (title: string, ...cells: readonly (string | number)[]) => void;

/** Titles are aligned left, and cells right. */
export function rowPrinter(titleWidth: number, cellWidth: number): RowPrinter {
  return (title, ...cells) => {
    const padded = cells.map((cell) => String(cell).padStart(cellWidth));
    console.log(title.padEnd(titleWidth) + padded.join(""));
  };
}
