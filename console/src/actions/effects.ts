// What each action of a store does, in one sentence. An action that is missing here is offered all the same.

const EFFECTS = new Map([
  ["retry", "Each gets another attempt now."],
  ["discard", "Each ends without being processed."],
  ["replay", "Each is sent again with its event id, so an inbox that remembers the id skips it."],
  ["park", "Each is held, and blocks the later events of its key."],
  ["unpark", "Each is released, and its key goes on."],
  ["complete", "Each is completed with the messages that it has now."],
  ["compensate", "Each undoes the steps that it has done."],
  ["abandon", "Each ends without further calls. Nothing is undone."],
]);

export const effectOf = (action: string) => EFFECTS.get(action) ?? "";
