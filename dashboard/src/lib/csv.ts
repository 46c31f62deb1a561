import { visible } from "./visible";

type Value = string | number | boolean | null;

// A spreadsheet runs a cell that starts like a formula. Where it splits at ";", a cell can also start after that.
const formula = /(^|;)(?=[\s"]*[=+\-@＝＋－＠])/g;

function cell(value: Value): string {
  const text = visible(String(value ?? ""));
  const isNumber = /^-\d[\d.,]*$/.test(text);
  return `"${(isNumber ? text : text.replace(formula, "$1'")).replaceAll('"', '""')}"`;
}

export function downloadCsv<Column extends string>(
  name: string,
  columns: readonly Column[],
  rows: Record<Column, Value>[],
) {
  const lines = [columns, ...rows.map((row) => columns.map((column) => row[column]))];
  const text = lines.map((line) => line.map(cell).join(",") + "\r\n").join("");
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob(["\uFEFF", text], { type: "text/csv" })); // Excel needs the byte order mark
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
