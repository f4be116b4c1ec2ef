// Asking an actor, and looking into its stores.
import { button, card, loaded, note, toolbar } from "../components/basics.js";
import { Action, input, submitted, textArea } from "../components/forms.js";
import { PAGE_ROWS, table } from "../components/table.js";
import { change, usePoll } from "../core/api.js";
import { bytes } from "../core/format.js";
import { h, useRef, useState } from "../core/preact.js";
import { preview } from "../records/record.js";

const randomKey = () => `console-${crypto.getRandomValues(new BigUint64Array(2)).join("-")}`;

/** The dialog stays open and shows the reply. @param {{name: string, isStateless: boolean}} props */
export function AskAction({ name, isStateless }) {
  const [reply, setReply] = useState(/** @type {Bytes} */ (null));
  // An ask without a reply may still be handled, so the same message is repeated under the same idempotency key.
  const unanswered = useRef(/** @type {Map<string, string>} */ (new Map()));
  async function run(/** @type {Fields} */ fields) {
    const message = JSON.stringify([name, fields]);
    const key = unanswered.current.get(message) ?? randomKey();
    unanswered.current.set(message, key);
    setReply(null);
    setReply((await change("actors/ask", { ...fields, name }, isStateless ? {} : { "Idempotency-Key": key })).reply);
    unanswered.current.delete(message);
    return null;
  }
  return h(Action, { label: "Ask", title: `Ask ${name}`, run, onOpen: () => setReply(null) },
    input("Key", "key", { required: true }), input("Type", "type", { placeholder: "if it takes several" }), textArea("Message", "value"),
    isStateless && note("This actor keeps no state, so it handles a repeated ask again."),
    reply && h("div", { role: "status" }, h("h3", null, "Reply"), h("pre", { "aria-label": "Reply" }, reply.text ?? `0x${reply.hex}`)));
}

/** @param {Bytes} value */
function wholeValue(value) {
  if (!value) return preview(value);
  const shownBytes = value.text === undefined ? (value.hex ?? "").length / 2 : new Blob([value.text]).size;
  return [h("code", { class: "wrapped" }, value.text ?? `0x${value.hex}`),
    shownBytes < value.size_bytes && note(`Only the first ${bytes(shownBytes)} of ${bytes(value.size_bytes)} are shown. Read its key to see more.`)];
}

/** Pages forward from the key at which the last page ended. @param {{name: string, fields: Fields}} props */
function Entries({ name, fields }) {
  const [starts, setStarts] = useState(/** @type {string[]} */ ([]));
  const page = starts.length > 0 ? { from: starts[starts.length - 1] } : {};
  return loaded(usePoll("entries", { ...fields, ...page, name, limit: PAGE_ROWS }), found => [
    table("Entries", found.entries, [
      { title: "Key", width: 16, cell: entry => preview(entry.key) },
      { title: "Value", cell: entry => wholeValue(entry.value) },
    ]),
    found.has_more && !found.next_key?.text && note("Only the first entries are shown, because the next key is not text."),
    (found.has_more || starts.length > 0) && toolbar(
      button("Previous entries", () => setStarts(starts.slice(0, -1)), { disabled: starts.length === 0 }),
      button("Next entries", () => setStarts([...starts, found.next_key?.text ?? ""]), { disabled: !found.next_key?.text })),
  ]);
}

/** @param {{name: string, onChoice: (store: string) => void}} props */
function Stores({ name, onChoice }) {
  return loaded(usePoll("entries", { name, only_stores: true }), found =>
    toolbar("Stores:", ...found.stores.map((/** @type {string} */ store) => button(store, () => onChoice(store)))));
}

/** Reads only on request, because a read brings the actor's commit forward. @param {{name: string}} props */
export function StateCard({ name }) {
  const [fields, setFields] = useState(/** @type {Fields | null} */ (null));
  const onSubmit = (/** @type {Event} */ event) => setFields(submitted(event));
  const onChoice = (/** @type {string} */ store) => setFields({ ...fields, store });
  return card("State",
    h("form", { onSubmit }, toolbar(
      input("Store", "store", { key: fields?.store, defaultValue: fields?.store, placeholder: "the only one" }),
      input("Key", "key", { placeholder: "all" }), input("From", "from", { placeholder: "the first" }),
      input("Up to", "to", { placeholder: "the end" }), h("button", null, "Read"))),
    fields && h(Stores, { name, onChoice }),
    fields && h(Entries, { key: JSON.stringify(fields), name, fields }));
}
