// A textarea turns each CRLF and CR into LF. This keeps the line ends beside its text, so that an
// edit changes no other byte. Direction controls are shown as marks, and stored as they were.
import { marked, unmarked } from "../core/body_text";

export interface ExactText {
  /** As the textarea has it. */
  shown: string;
  /** One for each LF of `shown`. */
  ends: string[];
  /** For new lines: that of the first line. */
  usual: string;
  /** False if the stored text has such a mark of its own, which must not become a control. */
  marks: boolean;
}

const LINE_END = /\r\n?|\n/g;
const countLines = (text: string) => text.split("\n").length - 1;

export function fromStored(stored: string): ExactText {
  const ends = stored.match(LINE_END) ?? [];
  const marks = unmarked(stored) === stored;
  return { shown: (marks ? marked(stored) : stored).replace(LINE_END, "\n"), ends, usual: ends[0] ?? "\n", marks };
}

/** One input replaces one stretch of the text. The lines before and after it keep their ends. */
export function edited(old: ExactText, shown: string): ExactText {
  const shorter = Math.min(old.shown.length, shown.length);
  let head = 0;
  while (head < shorter && old.shown[head] === shown[head]) head++;
  let tail = 0;
  while (tail < shorter - head && old.shown.at(-1 - tail) === shown.at(-1 - tail)) tail++;
  const before = old.ends.slice(0, countLines(shown.slice(0, head)));
  const after = old.ends.slice(old.ends.length - countLines(shown.slice(shown.length - tail)));
  const replaced = old.ends.slice(before.length, old.ends.length - after.length);
  const count = countLines(shown) - before.length - after.length;
  const middle = count === replaced.length ? replaced : Array<string>(count).fill(old.usual);
  return { ...old, shown, ends: [...before, ...middle, ...after] };
}

export function toStored({ shown, ends, marks }: ExactText): string {
  let index = 0;
  return (marks ? unmarked(shown) : shown).replace(/\n/g, () => ends[index++] ?? "\n");
}
