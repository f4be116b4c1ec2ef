// Pausing and resuming an actor or a link.
import { change } from "../core/api.js";
import { h, useState } from "../core/preact.js";
import { note, warning } from "./basics.js";
import { Action } from "./forms.js";

/** @typedef {"Pause" | "Resume"} Verb */

/**
 * The button follows the state, but an open dialog keeps doing what it was opened for.
 * @param {{routes: string, name: string, isPaused: boolean, effects: Record<Verb, string>, done: (verb: Verb) => string}} props
 */
export function PauseAction({ routes, name, isPaused, effects, done }) {
  const label = isPaused ? "Resume" : "Pause";
  const [verb, setVerb] = useState(/** @type {Verb} */ (label));
  const run = () => change(`${routes}/${verb.toLowerCase()}`, { name }).then(() => done(verb));
  return h(Action, { label, title: `${verb} ${name}`, submit: verb, run, onOpen: () => setVerb(label) }, note(effects[verb]),
    verb !== label && warning(`${name} has been ${isPaused ? "paused" : "resumed"} since this dialog was opened.`));
}
