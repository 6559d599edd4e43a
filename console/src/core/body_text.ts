// Makes content readable. It works on the text alone, so that no number is rounded and no key moves.

const DEPTH_MAX = 20;
/** These turn the text after them around. */
const DIRECTION = /[\u202a-\u202e\u2066-\u2069]/g;
const MARK = /⟨U\+(202[A-E]|206[6-9])⟩/g;

export const marked = (text: string) =>
  text.replace(DIRECTION, (control) => `⟨U+${control.charCodeAt(0).toString(16).toUpperCase()}⟩`);
export const unmarked = (text: string) => text.replace(MARK, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));

export const looksLikeJson = (text: string) => /^\s*(\{|\[\s*[-\d"{[\]])/.test(text);

/** Empty for valid JSON. */
export function jsonFault(text: string): string {
  try {
    JSON.parse(text);
    return "";
  } catch (error) {
    return (error as Error).message;
  }
}

/** Indents JSON, and changes only the space between its tokens. Any other text stays as it is. */
export function formatted(text: string): string {
  if (!looksLikeJson(text) || jsonFault(text)) return text;
  let depth = 0;
  const line = () => `\n${"  ".repeat(Math.min(depth, DEPTH_MAX))}`;
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[{[]\s*[}\]]|[{}[\],:]|\s+/g, (token) => {
    if (token.startsWith('"')) return token;
    if (token === ",") return `,${line()}`;
    if (token === ":") return ": ";
    if (token === "{" || token === "[") {
      depth++;
      return token + line();
    }
    if (token === "}" || token === "]") {
      depth--;
      return line() + token;
    }
    return token.replace(/\s+/, "");
  });
}
