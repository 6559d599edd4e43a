// Who acts and why, and the state of an order on its way.
import { useRef, useState } from "preact/hooks";
import { asFailure, type Failure } from "../core/api";
import { remembered, useShared } from "../core/shared";

const lastActor = remembered("localStorage", "drom.actor");

export function useSignature() {
  const actor = useShared(lastActor);
  const [reason, setReason] = useState("");
  const fields = (
    <div class="signature">
      <label>
        Your name
        <input required maxLength={100} value={actor} onInput={(event) => lastActor.set(event.currentTarget.value)} />
      </label>
      <label>
        Reason
        <input required maxLength={500} value={reason} onInput={(event) => setReason(event.currentTarget.value)} />
      </label>
    </div>
  );
  return { signed: { actor, reason }, fields };
}

/** `send` ignores a second click while the first is on its way. */
export function useSending() {
  const sending = useRef(false);
  const [state, setState] = useState<{ busy?: boolean; failure?: Failure }>({});
  const send = async (work: () => Promise<unknown>) => {
    if (sending.current) return;
    sending.current = true;
    setState({ busy: true });
    const failure = await work().then(() => undefined, asFailure);
    sending.current = false;
    setState({ failure });
  };
  return { ...state, send };
}
