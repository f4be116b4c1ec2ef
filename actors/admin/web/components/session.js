// Who is logged in, and the buttons to log in and out. The browser keeps the password and asks for it.
import { h } from "../core/preact.js";
import { badge, button, note } from "./basics.js";

/** Loads the console from that path, and stays on the current page of it. @param {string} path */
function load(path) {
  if (location.pathname === path) location.reload();
  else location.assign(location.origin + path + location.hash);
}

/** A browser cannot be told to forget a password, so this replaces it by one that the node treats as none. */
function logOut() {
  const request = new XMLHttpRequest(); // fetch cannot change the browser's credentials
  request.open("GET", `${location.origin}/logout`, true, "logged-out", "");
  request.onloadend = () => (request.status === 200 ? load("/")
    : dispatchEvent(new CustomEvent("toast", { detail: "Logging out failed. Try again, or close the browser." })));
  request.send();
}

/** @param {Poll<Session>} poll */
export function sessionControls({ data: session, isDenied }) {
  const logIn = button("Log in", () => load("/login"), { class: "link" });
  const logOutButton = session?.can_log_out && button("Log out", logOut, { class: "link" });
  if (isDenied) return [badge("login refused", "bad"), logIn, logOutButton];
  return session && [session.read_only && h("span", { title: session.read_only }, badge("read-only", "warn")),
    session.can_log_in && logIn, note(`${session.principal} on node ${session.node}`), logOutButton];
}
