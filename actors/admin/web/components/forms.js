// Inputs, dialogs, and the buttons that change the cluster.
import { messageOf } from "../core/api.js";
import { Fragment, h, useLayoutEffect, useRef, useSession, useState } from "../core/preact.js";
import { useRemembered } from "../core/router.js";
import { button, problem, toolbar } from "./basics.js";

/** @param {string} label @param {Content} control */
const labelled = (label, control) => h("label", { class: "field" }, h("span", null, label), control);

/** @param {Event} event */
export const valueOf = event => /** @type {HTMLInputElement} */ (event.target).value;

/** @param {string} label @param {string} name @param {object} [attributes] */
export const input = (label, name, attributes) => labelled(label, h("input", { name, autocomplete: "off", spellcheck: false, ...attributes }));

/** @param {string} label @param {string} name @param {object} [attributes] */
export const numberInput = (label, name, attributes) => input(label, name, { type: "number", min: 0, ...attributes });

/** @param {object} [attributes] */
export const timeInput = attributes => input("Local time", "time", { type: "datetime-local", step: 1, required: true, ...attributes });

/** @param {string} label @param {string} name @param {object} [attributes] */
export const textArea = (label, name, attributes) => labelled(label, h("textarea", { name, rows: 3, spellcheck: false, ...attributes }));

/** @param {string} label @param {string} name @param {string[][]} options as [value, text] @param {object} [attributes] */
export const select = (label, name, options, attributes) =>
  labelled(label, h("select", { name, ...attributes }, options.map(([value, text]) => h("option", { key: value, value }, text))));

/** @param {string} label @param {string} name @param {object} [attributes] */
export const checkbox = (label, name, attributes) => h("label", { class: "check" }, h("input", { type: "checkbox", value: "true", name, ...attributes }), label);

/** Side by side, as far as they fit. @param {Content[]} controls */
export const fieldGrid = (...controls) => h("div", { class: "fields" }, ...controls);

/** @param {string} label @param {() => void} [onEdit] @returns {[string, Content]} the text and its search box */
export function useFilter(label, onEdit) {
  const [text, setText] = useRemembered(label, "");
  function onInput(/** @type {Event} */ event) {
    setText(valueOf(event));
    onEdit?.();
  }
  return [text.trim(), h("input", { type: "search", name: "filter", value: text, placeholder: label, "aria-label": label, autocomplete: "off", onInput })];
}

/** The fields of a submitted form, without the empty ones. @param {Event} event @returns {Fields} */
export function submitted(event) {
  event.preventDefault();
  const entries = [...new FormData(/** @type {HTMLFormElement} */ (event.currentTarget))];
  return Object.fromEntries(entries.filter(([, value]) => value !== "").map(([name, value]) => [name, String(value)]));
}

/** Lines of name=value as pairs, exactly as typed. */
export function splitPairs(text = "") {
  return text.split("\n").filter(line => line.trim()).map(line => {
    const at = line.indexOf("=");
    if (at < 0) throw new Error(`"${line}" is not of the form name=value`);
    return [line.slice(0, at), line.slice(at + 1)];
  });
}

/** Lines of name=value as pairs, without the spaces around each part. */
export const parsePairs = (text = "") => splitPairs(text).map(pair => pair.map(part => part.trim()));

/** @param {{title: string, onClose: () => void, wide?: boolean, children?: Content}} props */
export function Dialog({ title, onClose, wide, children }) {
  const ref = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    return () => dialog?.close(); // returns the focus
  }, []);
  return h("dialog", { ref, onClose, "aria-label": title, class: wide ? "wide" : "" }, h("div", { class: "stack" }, h("h2", null, title), children));
}

/**
 * @typedef {object} ActionProps
 * @property {string} label
 * @property {(fields: Fields) => Promise<string | null>} run returns a confirmation, or null to keep the dialog open
 * @property {string} [title]
 * @property {string} [submit] the dialog's button; by default the label
 * @property {"primary" | "danger" | "small"} [look]
 * @property {boolean} [wide]
 * @property {boolean} [onlyReads] it is offered in a read-only console too
 * @property {boolean} [isWaiting] it cannot be submitted yet
 * @property {() => void} [onOpen]
 * @property {() => void} [onInput]
 * @property {Content} [children]
 */

/** @param {ActionProps & {close: () => void}} props */
function ActionForm({ label, submit = label, look, run, isWaiting, onInput, close, children }) {
  const [state, setState] = useState({ isBusy: false, error: "" });
  async function onSubmit(/** @type {Event} */ event) {
    setState({ isBusy: true, error: "" });
    try {
      const confirmation = await run(submitted(event));
      setState({ isBusy: false, error: "" });
      if (confirmation === null) return;
      dispatchEvent(new CustomEvent("toast", { detail: confirmation }));
      close();
    } catch (error) {
      setState({ isBusy: false, error: messageOf(error) });
    }
  }
  return h("form", { class: "stack", onSubmit, onInput }, children, problem(state.error),
    toolbar(button("Cancel", close), h("button", { class: look === "danger" ? look : "primary", disabled: state.isBusy || isWaiting }, submit)));
}

/** A button that asks for its arguments, or for confirmation, in a dialog. @param {ActionProps} props */
export function Action(props) {
  const [isOpen, setOpen] = useState(false);
  const session = useSession();
  const readOnly = props.onlyReads ? null : session?.read_only;
  const close = () => setOpen(false);
  function open() {
    props.onOpen?.();
    setOpen(true);
  }
  return h(Fragment, null, button(props.label, open, { class: props.look, disabled: readOnly !== null, title: readOnly }),
    isOpen && h(Dialog, { title: props.title ?? props.label, onClose: close, wide: props.wide }, h(ActionForm, { ...props, close })));
}
