import { useEffect, useState } from "preact/hooks";
import { preferences } from "../lib/preferences";
import { type ApiError, asApiError, get } from "./client";

/** Both are empty while the first request runs. After a failed refresh, `data` is the last good answer. */
export interface Query<T> {
  data?: T;
  error?: ApiError;
}

const refreshes = new EventTarget();

/** Makes every query on the page load again. */
export function refreshAll() {
  refreshes.dispatchEvent(new Event("refresh"));
}

/** Returns the function that removes the listener. */
export function onRefresh(listener: () => void) {
  refreshes.addEventListener("refresh", listener);
  return () => refreshes.removeEventListener("refresh", listener);
}

const isCovered = () => document.hidden || document.querySelector("dialog[open]") !== null;
const never = () => false;

/**
 * Loads `path` and, if `live`, again at the chosen interval. That pauses in a hidden tab, under a dialog, and while
 * `isHeld`. A number for `live` is the shortest interval, in seconds.
 * `load` and `isHeld` must be the same functions in every render.
 */
export function useQuery<T>(
  path: string,
  live: boolean | number = true,
  load: (path: string) => Promise<T> = get,
  isHeld: () => boolean = never,
): Query<T> {
  const [state, setState] = useState<Query<T> & { path: string }>({ path });
  const chosen = live ? Number(preferences.refresh) : 0;
  const seconds = chosen > 0 && typeof live === "number" ? Math.max(chosen, live) : chosen;

  useEffect(() => {
    let latest = 0;
    let timer: number | undefined;
    const paused = () => isCovered() || isHeld();

    function schedule() {
      if (seconds > 0) timer = setTimeout(() => (paused() ? schedule() : refresh()), seconds * 1000);
    }

    function refresh() {
      const request = ++latest;
      clearTimeout(timer);
      load(path).then(
        (data) => {
          if (request !== latest) return;
          setState({ path, data });
          schedule();
        },
        (failure: unknown) => {
          if (request !== latest) return;
          const error = asApiError(failure);
          const refused = error.status >= 400 && error.status < 500;
          setState((old) => ({ path, error, data: old.path === path && !refused ? old.data : undefined }));
          if (error.status !== 401) schedule(); // each 401 would ask for the password again
        },
      );
    }

    function resume() {
      if (seconds > 0 && !paused()) refresh();
    }

    refresh();
    const stopListening = onRefresh(refresh);
    document.addEventListener("visibilitychange", resume);
    return () => {
      latest = -1;
      clearTimeout(timer);
      stopListening();
      document.removeEventListener("visibilitychange", resume);
    };
  }, [path, seconds, load, isHeld]);

  return state.path === path ? state : {};
}
