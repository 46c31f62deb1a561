// SPDX-License-Identifier: Apache-2.0
import type { Queryable } from "./table";

const LIFETIME_MILLIS = 60_000;
const HARMLESS_VOLATILE =
  "^(random|clock_timestamp|gen_random_.*|gen_salt|uuid(_generate_)?v.*|(next|curr|last)val|set_config|pg_sleep|" +
  "pg_cancel_backend|pg_.*advisory.*)$";
const QUERY = `SELECT format('%I.nebis_receipt', nspname) AS table, quote_literal(current_setting('role')) AS role,
  (SELECT identity || ' ' || horizon FROM nebis_receipt WHERE id = 'table') AS state,
  (SELECT string_agg(word, ' ') FROM (SELECT word FROM pg_get_keywords() UNION SELECT lower(proname) FROM pg_proc
    EXCEPT SELECT lower(proname) FROM pg_proc WHERE provolatile = 'v'
    AND NOT (proname ~ '${HARMLESS_VOLATILE}'
      AND prolang IN (SELECT oid FROM pg_language WHERE lanname IN ('internal', 'c')))) AS words) AS harmless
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

/** Returns a function that reads the catalog at most once a minute. */
export function cachedCatalog(pool: Queryable): () => Promise<Catalog> {
  let catalog: Promise<Catalog> | undefined;
  let expiry = 0;
  return () => {
    if (catalog && performance.now() < expiry) return catalog;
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
