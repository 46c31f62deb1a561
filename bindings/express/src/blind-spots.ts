// SPDX-License-Identifier: Apache-2.0
// Notices when a request uses a library that can run its statements in another request's context, or in none.
import { type AsyncResource, createHook } from "node:async_hooks";

/** Commits the mark that holds the key after a failure. It rejects if the request may no longer write. */
export type Mark = (remedy: string) => Promise<void>;
/** Returns nothing unless the current code belongs to an attempt that has no such mark yet. */
export type MarkFinder = () => Mark | undefined;

type Method = (this: unknown, ...args: unknown[]) => unknown;
interface Bluebird {
  new (...args: unknown[]): unknown;
  prototype: { _fireEvent?: Method };
  _getContext?: () => { async?: unknown } | null;
}

const PRISMA =
  "A request has used Prisma, whose writes the middleware cannot follow, so a failure holds its key. To say so " +
  'yourself, use watchReceipts(), and declare the route with effects("external").';
const BLUEBIRD =
  "A request has used Bluebird, which runs callbacks in the context of other requests, so a failure holds its key. " +
  "Call Bluebird.config({ asyncHooks: true }) at the start, with Bluebird 3.7 or newer.";
const BLUEBIRD_FILE = /[\\/]bluebird[\\/]js[\\/]release[\\/]bluebird\.js$/;
const SCAN_MILLIS = 1000;

const finders = new Set<MarkFinder>();
const hooked = new WeakSet<Bluebird>();
let nextScan = 0;
let attempts = 0;

function findMark(): Mark | undefined {
  for (const finder of finders) {
    const mark = finder();
    if (mark) return mark;
  }
  return undefined;
}

/** Every Prisma client runs each operation in a resource of this type. The operation then waits for the mark. */
const prismaHook = createHook({
  init(_id, type, _trigger, created) {
    const mark = type === "prisma-client-request" ? findMark() : undefined;
    if (!mark) return;
    const resource = created as AsyncResource;
    const run = resource.runInAsyncScope.bind(resource) as Method;
    Object.assign(resource, { runInAsyncScope: (...args: unknown[]) => mark(PRISMA).then(() => run(...args)) });
  },
});

/** Each new promise calls this method, which Bluebird replaces when it is configured. */
function hookBluebird(bluebird: Bluebird): void {
  let fireEvent = bluebird.prototype._fireEvent;
  if (!fireEvent) return;
  const watched: Method = function (...args) {
    const mark = args[0] === "promiseCreated" ? findMark() : undefined;
    // The response reports a mark that has failed.
    if (mark && !bluebird._getContext?.()?.async) mark(BLUEBIRD).catch(() => undefined);
    return fireEvent?.apply(this, args);
  };
  Object.defineProperty(bluebird.prototype, "_fireEvent", {
    configurable: true,
    get: () => watched,
    set: (other: Method) => (fireEvent = other === watched ? fireEvent : other),
  });
}

/** Watches for these libraries until the result is called. Any dependency may load them, so only their use counts. */
export function watchBlindSpots(finder: MarkFinder): () => void {
  finders.add(finder);
  if (performance.now() >= nextScan) {
    nextScan = performance.now() + SCAN_MILLIS;
    for (const file of Object.keys(require.cache).filter((name) => BLUEBIRD_FILE.test(name))) {
      const bluebird = require.cache[file]?.exports as Bluebird | undefined;
      if (typeof bluebird !== "function" || hooked.has(bluebird)) continue;
      hooked.add(bluebird);
      hookBluebird(bluebird);
    }
  }
  if (attempts++ === 0) prismaHook.enable();
  return () => {
    if (--attempts === 0) prismaHook.disable();
  };
}
