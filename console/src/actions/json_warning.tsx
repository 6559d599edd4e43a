// Warns of a body that is meant as JSON and is none. It can be sent all the same.
import { useMemo } from "preact/hooks";
import { jsonFault, looksLikeJson } from "../core/body_text";
import { Notice } from "../ui/notices";

export function JsonWarning({ text, before = "" }: { text: string; before?: string }) {
  const fault = useMemo(() => (looksLikeJson(text) || looksLikeJson(before)) && jsonFault(text), [text, before]);
  return fault ? <Notice tone="warn">This is not valid JSON: {fault}</Notice> : null;
}
