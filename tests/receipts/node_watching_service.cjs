// The routes of `tools/check-receipts --form watching` and of node_watching_test.py.
// Arguments: the Express package or "nest", the database layer, and the port.
const { AsyncResource } = require("node:async_hooks");
const { Readable } = require("node:stream");
const { pipeline } = require("node:stream/promises");
const { setTimeout: sleep } = require("node:timers/promises");
const { beginEffect, CREATE_TABLE, effects, unwatched, watchReceipts } = require("nebis-express");
const { cleanUp } = require("nebis-express/dist/table");
const { Pool } = require("pg");
const layers = require("./layers.cjs");

const [framework, layerName, port] = process.argv.slice(2);
const express = framework === "nest" ? layers.load("express") : require(framework);
const otherPool = new Pool({ connectionString: process.env.OWNER_URL }).on("error", () => {});
const waiting = new Map();
const late = new Map();
const Bluebird = layers.load("bluebird");
Bluebird.config({ asyncHooks: Boolean(process.env.ASYNC_HOOKS) });
const noContext = new AsyncResource("test");
const ROLL_BACK = new Error("rolled back");
const wait = (name) => new Promise((resolve) => waiting.set(name, resolve));
const fail = () => Promise.reject(new Error("planned failure"));
let layer;
let tick;
let queue = Promise.resolve();

const actions = {
  wait: ({ name }) => wait(name),
  fail,
  rollback: () => Promise.reject(ROLL_BACK),
  "begin-effect": () => beginEffect().then(fail),
  "unwatched-effect": () => unwatched(beginEffect).then(fail),
  "lost-effect": () => noContext.runInAsyncScope(beginEffect).then(fail),
  sql: ({ sql }, on) => layer.sql(sql, on),
  "sql-and-fail": ({ sql }) => layer.sql(sql).then(fail),
  caught: () => Promise.resolve(layer.add(null)).catch(() => {}),
  "slow-effect": () => sleep(100).then(beginEffect),
  "fail-and-retry"(query) {
    actions.late(query);
    return fail();
  },
  late({ name }) {
    wait(name)
      .then(() => layer.add(name))
      .then(
        () => late.set(name, "ran"),
        () => late.set(name, "refused"),
      );
  },
};

const inBlock = (query, isolation = query.serializable && "SERIALIZABLE") =>
  layer.block(async (on) => {
    await layer.add(query.name, on);
    await actions[query.then]?.(query, on);
  }, isolation);

const writes = {
  transaction: (query) => inBlock(query).catch((error) => error === ROLL_BACK || Promise.reject(error)),
  caught: (query) => inBlock(query).catch(() => {}),
  statement: ({ name }) => layer.sql(`INSERT INTO entry (name) VALUES ('${name}')`),
  // All requests that wait for this tick continue in one batch of Bluebird's callbacks.
  bluebird: ({ name }) =>
    (tick ??= sleep(50).finally(() => (tick = undefined))).then(() => Bluebird.map([name], (one) => layer.add(one))),
  "timed-out": ({ sql }) => otherPool.query({ text: sql, query_timeout: 50 }).catch(() => {}),
  async "timed-out-once"({ name }) {
    const insert = { text: "INSERT INTO entry (name) SELECT $1::text FROM pg_sleep(0.5)", values: [name] };
    await otherPool.query({ ...insert, query_timeout: 50 }).catch(() => otherPool.query(insert));
  },
  // The transactions have no statement, and end when the query has given up on the pool.
  async "pool-is-full"() {
    let release;
    const released = new Promise((resolve) => (release = resolve));
    const blocks = [];
    for (let open = 0; open < layers.max; open++) {
      await new Promise((begun) => blocks.push(layer.block(() => (begun(), released))));
    }
    await layer.sql("SELECT 1").catch(release);
    await Promise.all(blocks);
  },
  "bluebird-only": () => Bluebird.resolve(),
  ...(process.env.PRISMA && require(process.env.PRISMA)),
  alone: ({ name }) => layer.add(name),
  invalid: () => layer.add(null),
  exempt: ({ name }) => unwatched(() => layer.add(name)),
  parallel: (query) => Promise.all([1, 2, 3].map(() => inBlock(query, "REPEATABLE READ"))),
  "other-pool": ({ name }) => otherPool.query("INSERT INTO entry (name) VALUES ($1)", [name]),
  callbacks: ({ name }) =>
    new Promise((resolve) =>
      layer.db.connect((error, client, done) =>
        client.query("SELECT 1", () =>
          client.query({
            text: "INSERT INTO entry (name) VALUES ($1)",
            values: [name],
            callback: () => resolve(done()),
          }),
        ),
      ),
    ),
  async unawaited({ name }) {
    const client = await layer.db.connect();
    void client.query("BEGIN");
    void layer.add(name, client);
    await client.query("COMMIT").finally(() => client.release());
  },
  async cursor({ name }) {
    const Cursor = layers.load("pg-cursor");
    const client = await layer.db.connect();
    const cursor = client.query(new Cursor("INSERT INTO entry (name) VALUES ($1) RETURNING id", [name]));
    await cursor.read(10).finally(() => client.release());
  },
};

function respond({ query, body }, res) {
  res.status(Number(query.status ?? 201));
  res.type("bin").cookie("a", "1").cookie("b", "2");
  res.set("X-Padding", "x".repeat(query.padding ?? 1));
  if (query.outcome) res.set("Idempotency-Outcome", query.outcome);
  if (query.then === "stream") return pipeline(Readable.from([body.subarray(0, 9), body.subarray(9)]), res);
  if (query.then === "long-stream") return pipeline(Readable.from(Array(17).fill(Buffer.alloc(1 << 20))), res);
  res.send(Buffer.isBuffer(body) ? body : "");
}

async function entries(req, res) {
  await writes[req.query.write ?? "transaction"]?.(req.query);
  await actions[req.query.after]?.(req.query);
  await respond(req, res);
}

function loseContext(req, res) {
  return noContext.runInAsyncScope(() => layer.add(req.query.name).then(() => res.sendStatus(500)));
}

async function respondInside(req, res) {
  await inBlock({ ...req.query, then: "respond", respond: () => respond(req, res) }).catch(() => {});
}
actions.respond = async (query) => {
  await query.respond();
  await actions[query.after]?.(query);
};

async function seat({ query: { name } }, res) {
  const buy = async () => {
    if ((await layer.sql(`SELECT id FROM entry WHERE name = '${name}'`)).length > 0) return 409;
    await inBlock({ name });
    return 201;
  };
  // The queue is a lock here: each request runs its own code.
  const turn = queue;
  let pass;
  queue = new Promise((resolve) => (pass = resolve));
  await turn;
  res.sendStatus(await buy().finally(pass));
}

function echo(req, res) {
  const [, path, query] = /([^?]*)\??(.*)/.exec(req.originalUrl);
  res.set("Nebis-Receipt", "application");
  res.json({ method: req.method, path: decodeURIComponent(path), query, headers: Object.keys(req.headers) });
}

const controls = {
  state: async (name) => ({
    rows: (await otherPool.query("SELECT FROM entry WHERE name = $1", [name])).rowCount,
    waiting: waiting.has(name),
    late: late.get(name),
  }),
  sql: async (name, body) => (await otherPool.query({ text: String(body), rowMode: "array" })).rows,
  release: async (name) => waiting.get(name)(),
  reset: () => otherPool.query("DELETE FROM nebis_receipt"),
  "clean-up": () => cleanUp(otherPool, 3600),
};

const routes = [
  ["/check/entries", effects("database"), entries],
  ["/check/admin/entries", effects("database"), entries],
  ["/check/external", effects("external"), entries],
  ["/check/marked", effects("external", { marksStart: true }), entries],
  ["/check/undeclared", undefined, entries],
  ["/inside", effects("database"), respondInside],
  ["/lost-context", effects("database"), loseContext],
  ["/seat", effects("database"), seat],
];

/** Without a compiler, the decorators are called by hand. */
async function addNestControllers(app) {
  const { Controller, Module, Post, Req, Res } = layers.load("@nestjs/common");
  const { ExpressAdapter } = layers.load("@nestjs/platform-express");
  class Shop {}
  for (const [path, declaration, handler] of routes) {
    Shop.prototype[path] = (req, res) => handler(req, res);
    Req()(Shop.prototype, path, 0);
    Res()(Shop.prototype, path, 1);
    Post(path)(Shop.prototype, path, Object.getOwnPropertyDescriptor(Shop.prototype, path));
    if (declaration) app.post(path, declaration);
  }
  class Root {}
  Controller()(Shop);
  Module({ controllers: [Shop] })(Root);
  await (await layers.load("@nestjs/core").NestFactory.create(Root, new ExpressAdapter(app))).init();
}

async function main() {
  await otherPool.query("CREATE TABLE IF NOT EXISTS entry (id serial, name varchar(40) NOT NULL)");
  await otherPool.query(CREATE_TABLE);
  layer = await layers[layerName]();
  const app = express();
  app.use("/check/admin", (req, res) => res.sendStatus(401));
  app.use(express.raw({ type: () => true, limit: "2mb" }));
  app.use(({ query }, res, next) => (query.write === "earlier" ? layer.add(query.name).then(() => next()) : next()));
  const session = ({ query }, res, next) => {
    const end = res.end.bind(res); // as a session store does
    if (query.session) res.end = (...args) => void layer.add(query.name).then(() => end(...args));
    next();
  };
  const handler = (req, res, next) => entries(req, res).catch(next);
  app.post("/late-session", effects("database"), session, handler);
  app.post("/late-declaration", handler, effects("database"));
  app.post("/mounted/early", effects("database"));
  app.use("/mounted", express().post(["/early", "/late"], handler));
  app.post("/mounted/late", effects("database"));
  app.use(session);
  await watchReceipts(app, process.env.UNSEEN ? { query: async () => [] } : layer.db);
  app.use("/check/echo", express.Router().all("/:rest", effects("database"), echo));
  for (const [action, control] of Object.entries(controls)) {
    app.all(`/check/${action}`, (req, res, next) => control(req.query.name, req.body).then((x) => res.json(x), next));
  }
  app.patch(/.*/, effects("database"), entries);
  if (framework === "nest") await addNestControllers(app);
  for (const [path, declaration = [], handle] of framework === "nest" ? [] : routes) {
    app.post(path, declaration, (req, res, next) => handle(req, res).catch(next));
  }
  app.listen(Number(port), "127.0.0.1");
}

void main();
