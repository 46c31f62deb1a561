import { useLayoutEffect, useState } from "preact/hooks";
import { type Parameters, withQuery } from "../api/client";

/** The part of the address after "#/", such as records?status=fail. It never holds a key. */
export interface Route {
  path: string;
  query: Parameters;
}

function current(): Route {
  const [, path = "", query] = /^#?\/*([^?]*?)\/*(?:\?(.*))?$/.exec(location.hash) ?? [];
  return { path, query: Object.fromEntries(new URLSearchParams(query)) };
}

export const href = (path: string, query: Parameters = {}) => withQuery(`#/${path}`, query);

export const recordHref = (id: string) => href(`records/${id}`);

/** The current address with some parameters changed. It starts at the first page unless `changes` has a cursor. */
export function changedHref(changes: Parameters): string {
  const { path, query } = current();
  return href(path, { ...query, cursor: undefined, ...changes });
}

export function setFilters(changes: Parameters) {
  location.hash = changedHref(changes);
  // The browser's own event may come after the click that has ended the typing.
  dispatchEvent(new Event("filterchange"));
}

export function useRoute(): Route {
  const [route, setRoute] = useState(current);
  useLayoutEffect(() => {
    const changed = () => setRoute(current());
    addEventListener("hashchange", changed);
    addEventListener("filterchange", changed);
    return () => {
      removeEventListener("hashchange", changed);
      removeEventListener("filterchange", changed);
    };
  }, []);
  return route;
}
