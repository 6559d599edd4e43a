// Asks who and why before an order that is over at once.
import type { Signed } from "../api_types";
import { closeDialog, Dialog, Dismiss, openDialog } from "../ui/dialog";
import { Problem } from "../ui/notices";
import { useSending, useSignature } from "./signature";

interface Order {
  verb: string;
  subject: string;
  effect: string;
  send: (signed: Signed) => Promise<unknown>;
}

function Confirm({ order }: { order: Order }) {
  const { signed, fields } = useSignature();
  const { busy, failure, send } = useSending();
  return (
    <Dialog
      title={`${order.verb} ${order.subject}`}
      onSubmit={() => send(() => order.send(signed).then(closeDialog))}
      buttons={
        <>
          <Dismiss />
          <button type="submit" class="primary" disabled={busy}>
            {order.verb}
          </button>
        </>
      }
    >
      <p>{order.effect}</p>
      {fields}
      <Problem failure={failure} />
    </Dialog>
  );
}

export const confirmOrder = (order: Order) => openDialog(<Confirm order={order} />);
