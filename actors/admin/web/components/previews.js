// Changes that first show the result of their route's dry run. A confirmation sends the preview's plan back, so it does
// exactly what was shown. If the node refuses that plan as out of date, the dialog shows the new one and asks again.
import { change, messageOf, PlanChanged, post } from "../core/api.js";
import { h, useLayoutEffect, useRef, useState } from "../core/preact.js";
import { note, problem, warning } from "./basics.js";
import { Action, checkbox } from "./forms.js";

/** A double click or a held Enter key must not confirm a preview that the user has not seen. */
const READING_MS = 500;

/** @typedef {{body: string, preview: any, isRenewed: boolean}} Shown */
/** @typedef {Omit<import("./forms.js").ActionProps, "run"> & {route: string, request: (fields: Fields) => object}} ChangeProps */

const allowReading = () => new Promise(resolve => { setTimeout(resolve, READING_MS); });

/** @param {string} route */
function usePlan(route) {
  const [shown, show] = useState(/** @type {Shown | null} */ (null));

  /** @param {object} body */
  async function load(body, isRenewed = false) {
    show(null);
    const preview = await post(route, { ...body, dry_run: true });
    show({ body: JSON.stringify(body), preview, isRenewed });
    return preview;
  }

  /** The response, or null if a new preview is shown instead. @param {object} body @param {{plan: object}} preview */
  async function confirm(body, { plan }, isForced = false) {
    try {
      return await change(route, { ...body, ...plan, ...isForced && { digest: null } });
    } catch (error) {
      if (!(error instanceof PlanChanged)) throw error;
      await load(body, true);
      await allowReading();
      return null;
    }
  }
  const previewOf = (/** @type {object} */ body) => (shown?.body === JSON.stringify(body) ? shown.preview : null);
  return { shown, load, confirm, previewOf, clear: () => show(null) };
}

/** @param {{shown: Shown, takesFocus: boolean, children?: Content}} props */
function Preview({ shown, takesFocus, children }) {
  const region = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    if (takesFocus || shown.isRenewed) region.current?.focus();
  }, [shown]);
  const onInput = (/** @type {Event} */ event) => event.stopPropagation(); // its checkboxes need no new preview
  return h("section", { ref: region, class: "stack preview", tabIndex: -1, "aria-label": "Preview", onInput },
    shown.isRenewed && warning("Nothing was changed, because the preview was out of date. This is the new one."), children,
    shown.isRenewed && checkbox("Go ahead even if this changes again", "force")); // as for a topic that is being written to
}

/** @param {string} otherwise @returns {(preview: {warnings: string[]}) => Content} */
export const discardsOr = otherwise => ({ warnings }) => (warnings.length > 0 ? warnings.map(problem) : note(otherwise));

/**
 * @typedef {object} PreviewProps
 * @property {(preview: any) => Content} view
 * @property {(response: any, fields: Fields) => string} done
 * @property {(preview: any) => boolean} [isPossible]
 * @property {boolean} [atOnce] the request does not depend on the fields, so the dialog opens with its preview
 * @property {(fields: Fields) => void} [check] throws if the fields are wrong
 */

/** Its button makes the change only while the preview matches the fields. @param {ChangeProps & PreviewProps} props */
export function PreviewedChange({ route, request, view, done, isPossible, atOnce, check, children, ...props }) {
  const { shown, load, confirm, previewOf, clear } = usePlan(route);
  const [opening, setOpening] = useState({ isWaiting: false, error: "" });
  const isReady = shown !== null && (isPossible?.(shown.preview) ?? true);
  function onOpen() {
    props.onOpen?.();
    clear();
    setOpening({ isWaiting: Boolean(atOnce), error: "" });
    if (atOnce) load(request({})).then(() => "", messageOf).then(error => setOpening({ isWaiting: false, error }));
  }
  async function run(/** @type {Fields} */ { force, ...fields }) {
    check?.(fields);
    const body = request(fields);
    const preview = isReady && previewOf(body);
    if (preview) {
      const response = await confirm(body, preview, Boolean(force));
      return response && done(response, fields);
    }
    setOpening({ isWaiting: false, error: "" });
    await load(body);
    await allowReading();
    return null;
  }
  const submit = isReady || opening.isWaiting ? props.submit ?? props.label : "Preview";
  return h(Action, { ...props, run, submit, onOpen, onInput: atOnce ? undefined : clear, isWaiting: opening.isWaiting }, children,
    opening.isWaiting && note("Loading…"), problem(opening.error), shown && h(Preview, { shown, takesFocus: !atOnce }, view(shown.preview)));
}

/** It waits for a confirmation only if the dry run warns of something. @param {ChangeProps & {done: (fields: Fields) => string, consent?: string}} props */
export function ConfirmedChange({ route, request, done, consent = "Discard these records", children, ...props }) {
  const { shown, load, confirm, previewOf, clear } = usePlan(route);
  async function run(/** @type {Fields} */ { confirmed, force, ...fields }) {
    const body = request(fields);
    const accepted = confirmed && previewOf(body);
    const preview = accepted || await load(body);
    if (!accepted && preview.warnings.length > 0) return null;
    return await confirm(body, preview, Boolean(force)) && done(fields);
  }
  const warnings = shown?.preview.warnings ?? [];
  return h(Action, { ...props, run, onOpen: clear }, children,
    shown && (warnings.length > 0 || shown.isRenewed) && h(Preview, { shown, takesFocus: true }, warnings.map(problem), warnings.length > 0 && checkbox(consent, "confirmed")));
}
