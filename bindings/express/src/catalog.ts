// SPDX-License-Identifier: Apache-2.0
import { identityOf, type Queryable } from "./table";

const LIFETIME_MILLIS = 60_000;
const HARMLESS_VOLATILE =
  "^(random|clock_timestamp|gen_random_.*|gen_salt|uuid(_generate_)?v.*|(next|curr|last)val|set_config|pg_sleep|" +
  "pg_cancel_backend|pg_.*advisory.*)$";
// The server lets a STABLE or IMMUTABLE function call one that writes, so their sources are followed.
// Without DISTINCT, the planner expects millions of rows, and spends a second on compiling the query.
const HARMLESS = `WITH RECURSIVE known AS (SELECT pg_proc.oid, lower(proname) AS name, provolatile = 'v' AS is_volatile,
        lanname, lanname IN ('internal', 'c') AS is_compiled, pronamespace
        FROM pg_proc JOIN pg_language ON pg_language.oid = prolang),
    source AS (SELECT name, lanname, lower(pg_get_functiondef(oid)) AS text FROM known
        WHERE NOT is_volatile AND NOT is_compiled AND pronamespace <> 'pg_catalog'::regnamespace),
    call AS (SELECT name, (regexp_matches(text, '([[:alnum:]_$]+)"?[[:space:]]*[(]', 'g'))[1] AS callee FROM source),
    writer AS (SELECT name FROM known WHERE is_volatile AND NOT (is_compiled AND name ~ '${HARMLESS_VOLATILE}')
        UNION SELECT name FROM source WHERE lanname NOT IN ('sql', 'plpgsql') OR text ~ '[[:<:]]execute[[:>:]]'
        UNION SELECT DISTINCT name FROM call JOIN (SELECT DISTINCT name AS callee FROM writer) AS found USING (callee))
    SELECT word FROM pg_get_keywords() UNION SELECT name FROM known EXCEPT SELECT name FROM writer`;
const QUERY = `SELECT format('%I.nebis_receipt', nspname) AS table, quote_literal(current_setting('role')) AS role,
  (SELECT identity || ' ' || horizon FROM nebis_receipt WHERE id = 'table') AS state,
  (SELECT string_agg(word, ' ') FROM (${HARMLESS}) AS words) AS harmless
  FROM pg_namespace WHERE oid = (SELECT relnamespace FROM pg_class WHERE oid = 'nebis_receipt'::regclass)`;

/** What the middleware must know to run its statements in a transaction whose settings the application has changed. */
export interface Catalog {
  /** The table's name with its schema. */
  table: string;
  /** The role that may write the table, as an SQL literal. */
  role: string;
  /** The keywords, and the functions that cannot write. */
  harmless: ReadonlySet<string>;
  identity: string;
  horizon: number;
  /** When it was read, by `performance.now()`. */
  readAt: number;
}

async function read(pool: Queryable): Promise<Catalog> {
  const readAt = performance.now();
  const { rows } = await pool.query<Partial<Record<string, string | null>>>(QUERY);
  const { table, role, state, harmless } = rows[0] ?? {};
  const [identity = "", horizon] = (state ?? "").split(" ");
  const words = new Set(harmless?.split(" "));
  return { table: String(table), role: String(role), harmless: words, identity, horizon: Number(horizon), readAt };
}

/** Returns a function that reads the catalog once a minute, and again for an attempt that names another table. */
export function cachedCatalog(pool: Queryable): (attempt: string) => Promise<Catalog> {
  let catalog: Promise<Catalog> | undefined;
  let expiry = 0;
  return async (attempt) => {
    const known = performance.now() < expiry ? catalog : undefined;
    if (known && (await known).identity === identityOf(attempt)) return known;
    if (catalog && catalog !== known && performance.now() < expiry) return catalog; // it has just been read again
    expiry = performance.now() + LIFETIME_MILLIS;
    catalog = read(pool);
    catalog.catch(() => (expiry = 0));
    return catalog;
  };
}

/** These two statements go around those on the table. The application's own role applies again at the commit. */
export function switchRole({ role }: Catalog): [enter: string, leave: string] {
  return [
    `SELECT set_config('nebis.role', current_setting('role'), true), set_config('role', ${role}, true)`,
    "SELECT set_config('role', current_setting('nebis.role'), true)",
  ];
}
