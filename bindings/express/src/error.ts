// SPDX-License-Identifier: Apache-2.0

/** The set-up is wrong, or the application did something that a receipt cannot cover. */
export class ReceiptError extends Error {
  override name = "ReceiptError";
}

export function hasSqlState(error: unknown, ...states: string[]): boolean {
  return error instanceof Error && "code" in error && states.includes(String(error.code));
}

/** Returns an error and those that database layers have wrapped in it. */
export function causesOf(error: unknown, depth = 8): Error[] {
  if (!(error instanceof Error) || depth === 0) return [];
  const { cause, original, driverError } = error as Error & { original?: unknown; driverError?: unknown };
  return [error, ...causesOf(cause ?? original ?? driverError, depth - 1)];
}

const MAX_REPORTS = 1000;

/** Reports each mistake in the set-up once. */
export class Reports {
  private readonly reported = new Set<unknown>();

  constructor(private readonly onError: (error: unknown) => void) {}

  once(subject: unknown, message: string): void {
    if (this.reported.has(subject) || this.reported.size >= MAX_REPORTS) return;
    this.reported.add(subject);
    this.onError(new ReceiptError(message));
  }
}
