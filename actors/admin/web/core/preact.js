// Preact renders every string as a text node, and the Content-Security-Policy forbids parsing one as HTML.
import { useContext } from "/ui/lib/hooks.js";
import { createContext } from "/ui/lib/preact.js";

export { useEffect, useLayoutEffect, useMemo, useRef, useState } from "/ui/lib/hooks.js";
export { Fragment, h, render } from "/ui/lib/preact.js";

export const SessionContext = createContext(/** @type {Maybe<Session>} */ (null));
export const useSession = () => useContext(SessionContext);
