import { Notice } from "../components/States";
import { Prose, Text } from "../components/Text";
import { t } from "../i18n";
import { useShell } from "../lib/context";
import { visible } from "../lib/visible";

/** Trouble with a store concerns every page, so it is shown above all of them. */
export function Alerts() {
  const backends = useShell().status.data?.backends ?? [];
  const down = backends.filter(({ available }) => !available);
  const [first] = down;
  return (
    <>
      {first && (
        <Notice
          tone="bad"
          title={t.health.down(
            visible(
              down
                .map(({ name }) => name)
                .slice(0, 3)
                .join(", "),
            ) + (down.length > 3 ? ", …" : ""),
          )}
        >
          {down.some(({ kind }) => kind === "store") ? t.health.storeDown : t.health.lockDown}
          <p class="server-message" lang="en">
            <Text value={first.error} />
          </p>
        </Notice>
      )}
      {backends.some((backend) => backend.needs_migration) && (
        <Notice tone="warning" title={t.errors.migration.title}>
          <Prose text={t.errors.migration.help} />
        </Notice>
      )}
    </>
  );
}
