import { useState } from "preact/hooks";
import type { StoredBody, StoredRecord } from "../../api/types";
import { useQuery } from "../../api/useQuery";
import { Icon } from "../../components/Icon";
import { Card } from "../../components/Layout";
import { ErrorNotice, Loading, Notice } from "../../components/States";
import { Prose, Text } from "../../components/Text";
import { t } from "../../i18n";
import { useShell } from "../../lib/context";
import { count } from "../../lib/format";

type Part = "request" | "response";

/** Shows the stored characters. Indenting JSON would change numbers and hide repeated names. */
function Body({ body, encoding, truncated }: StoredBody) {
  if (!body) return <p class="muted">{t.record.emptyBody}</p>;
  return (
    <>
      <pre tabIndex={0}>
        <Text value={body} mono block />
      </pre>
      {encoding === "base64" && <p class="muted">{t.record.base64}</p>}
      {truncated && <p class="muted">{t.record.truncated}</p>}
    </>
  );
}

function Revealed({ id, part }: { id: string; part: Part }) {
  const { data, error } = useQuery<StoredRecord>(`records/${id}?bodies=true`, false);
  if (!data) return error ? <ErrorNotice error={error} /> : <Loading />;
  const stored = data[part];
  const headers = (part === "response" && data.response?.headers) || [];
  return (
    <>
      {headers.length > 0 && (
        <ul>
          {headers.map(({ name, value }) => (
            <li>
              <span class="muted">
                <Text value={`${name}: `} mono />
              </span>
              <Text value={value} mono />
            </li>
          ))}
        </ul>
      )}
      {stored && <Body {...stored} />}
    </>
  );
}

function BodyCard({ record, part, facts }: { record: StoredRecord; part: Part; facts: string }) {
  const { session } = useShell();
  const [revealed, setRevealed] = useState(false);
  function content() {
    if (part === "response" && record.response?.tombstone) return <p class="muted">{t.record.tombstone}</p>;
    if (revealed) return <Revealed id={record.id} part={part} />;
    if (session.bodies) return <button onClick={() => setRevealed(true)}>{t.record.showBody}</button>;
    return (
      <p class="with-icon muted">
        <Icon name="lock" />
        <span>
          <Prose
            text={t.record.bodiesHidden(
              session.login === "none" ? "dashboard.show-bodies: true" : "dashboard.body-readers",
            )}
          />
        </span>
      </p>
    );
  }
  return (
    <Card title={t.record[part]} about={facts}>
      <div class="card-body">{content()}</div>
    </Card>
  );
}

export function Bodies({ record }: { record: StoredRecord }) {
  const { request, response, bodies_error } = record;
  const size = ({ bytes }: StoredBody) => t.record.bytes(count(bytes));
  return (
    <>
      {bodies_error && (
        <Notice tone="warning" title={t.record.bodiesError}>
          <Text value={bodies_error} />
        </Notice>
      )}
      {response && (
        <BodyCard record={record} part="response" facts={`${t.fields.status} ${response.status} · ${size(response)}`} />
      )}
      {request && <BodyCard record={record} part="request" facts={size(request)} />}
    </>
  );
}
