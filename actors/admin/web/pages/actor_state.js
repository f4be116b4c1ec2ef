// Asking an actor, and looking into its stores.
import { card, loaded, note, toolbar } from "../components/basics.js";
import { Action, input, submitted, textArea } from "../components/forms.js";
import { table } from "../components/table.js";
import { change, usePoll } from "../core/api.js";
import { h, useState } from "../core/preact.js";
import { preview } from "../records/record.js";

/** The dialog stays open and shows the reply. @param {{name: string}} props */
export function AskAction({ name }) {
  const [reply, setReply] = useState(/** @type {Bytes} */ (null));
  async function run(/** @type {Fields} */ fields) {
    setReply(null);
    setReply((await change("actors/ask", { ...fields, name })).reply);
    return null;
  }
  return h(Action, { label: "Ask", title: `Ask ${name}`, run, onOpen: () => setReply(null) },
    input("Key", "key", { required: true }), textArea("Message", "value"),
    reply && h("div", { role: "status" }, h("h3", null, "Reply"), h("pre", { "aria-label": "Reply" }, reply.text ?? `0x${reply.hex}`)));
}

/** @param {{name: string, fields: Fields}} props */
function Entries({ name, fields }) {
  return loaded(usePoll("entries", { ...fields, name }), found => [
    table("Entries", found.entries, [
      { title: "Key", width: 16, cell: entry => preview(entry.key) },
      { title: "Value", cell: entry => preview(entry.value) },
    ]),
    found.has_more && note("Only the first entries are shown."),
  ]);
}

/** Reads only on request, because a read brings the actor's commit forward. @param {{name: string}} props */
export function StateCard({ name }) {
  const [fields, setFields] = useState(/** @type {Fields | null} */ (null));
  const onSubmit = (/** @type {Event} */ event) => setFields(submitted(event));
  return card("State",
    h("form", { onSubmit }, toolbar(input("Store", "store", { placeholder: "the only one" }), input("Key", "key", { placeholder: "all" }),
      h("button", null, "Read"))),
    fields && h(Entries, { key: JSON.stringify(fields), name, fields }));
}
