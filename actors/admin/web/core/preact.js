// Preact renders every string as a text node, and the Content-Security-Policy forbids parsing one as HTML.
export const { h, render, Fragment } = preact;
export const { useEffect, useLayoutEffect, useMemo, useRef, useState } = preactHooks;

export const SessionContext = preact.createContext(/** @type {Maybe<Session>} */ (null));
export const useSession = () => preactHooks.useContext(SessionContext);
