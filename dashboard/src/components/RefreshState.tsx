import { refreshAll } from "../api/useQuery";
import { t } from "../i18n";
import { useShell } from "../lib/context";
import { preferences } from "../lib/preferences";
import { explain } from "./States";

/** Why a list does not refresh by itself. */
export type Pause = "filter" | "selection" | "pointer";

export const isListPaused = () => document.querySelector(".refresh-state.paused") !== null;

/** One line above a list. It always has its place, so that no row moves when the list pauses. */
export function RefreshState({ pause }: { pause?: Pause }) {
  const { error } = useShell().status;
  const isOff = Number(preferences.refresh) === 0;
  return (
    <p class={pause ? "refresh-state paused" : "refresh-state"}>
      {pause && error ? (
        <strong role="alert">{`${t.refresh.outdated} ${explain(error).title}`}</strong>
      ) : (
        <span>{isOff ? t.refresh.off : pause ? t.refresh.paused[pause] : t.refresh.live}</span>
      )}
      <button class="link" onClick={refreshAll}>
        {t.keys.refresh}
      </button>
    </p>
  );
}
