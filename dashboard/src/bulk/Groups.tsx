import type { Plan } from "../api/bulk";
import { t } from "../i18n";
import { count, localTime } from "../lib/format";

const inBothZones = (time: string) => t.bulk.inBothZones(time.slice(0, 19).replace("T", " "), localTime(time));

export function TimeRange({ plan }: { plan: Plan }) {
  return (
    <>
      {(["from", "to"] as const).map(
        (end) =>
          plan[end] && (
            <small>
              {t.bulk.created[end]} {inBothZones(plan[end])}
            </small>
          ),
      )}
    </>
  );
}

interface GroupsProps {
  plan: Plan;
  freeing?: boolean;
  onFree?: (free: boolean) => void;
}

/** What becomes of the unknown outcomes that no row settles. */
export function Groups({ plan, freeing = false, onFree }: GroupsProps) {
  const { doubtful, unmentioned } = plan;
  if (doubtful.count + unmentioned.count === 0) return null;
  return (
    <ul class="groups">
      <li>{t.bulk.groups.settled(count(plan.count))}</li>
      <li>{t.bulk.groups.doubtful(count(doubtful.count))}</li>
      <li>
        {t.bulk.groups.unmentioned(count(unmentioned.count))}
        {onFree && plan.verb === "settle" && (freeing || unmentioned.count > 0) && (
          <label class="inline-field">
            <input
              type="checkbox"
              name="free"
              checked={freeing}
              onChange={(event) => onFree(event.currentTarget.checked)}
            />
            {t.bulk.free}
          </label>
        )}
      </li>
    </ul>
  );
}
