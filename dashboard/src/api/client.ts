import { tokenHeaders } from "./token";
import type { Problem } from "./types";

const timeoutMillis = 60_000;

export class ApiError extends Error {
  /** `status` is 0 if no response arrived. */
  constructor(
    readonly status: number,
    readonly problem: Problem = {},
  ) {
    super(problem.detail);
  }
}

export const asApiError = (error: unknown) => (error instanceof ApiError ? error : new ApiError(0));

export type Parameters = Record<string, string | undefined>;

/** Appends the parameters that have a value. */
export function withQuery(path: string, parameters: Parameters): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) if (value) query.set(name, value);
  const text = query.toString().replaceAll("%2C", ",").replaceAll("%3A", ":");
  return text ? `${path}?${text}` : path;
}

async function send<T>(path: string, options: RequestInit): Promise<T> {
  // The document's own base URL may hold a user name and password, which fetch refuses.
  const url = new URL(`api/v1/${path}`, location.origin + location.pathname);
  const response = await fetch(url, { ...options, cache: "no-store", signal: AbortSignal.timeout(timeoutMillis) });
  // A proxy in front may answer with HTML, such as its login page.
  const body: unknown = await response.json().catch(() => null);
  if (!response.ok || body === null) throw new ApiError(response.status, body ?? {});
  return body as T;
}

export const get = <T>(path: string) => send<T>(path, { headers: tokenHeaders() });

export const post = <T>(path: string, body: object) =>
  send<T>(path, {
    method: "POST",
    headers: { ...tokenHeaders(), "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
