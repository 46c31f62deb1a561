// SPDX-License-Identifier: Apache-2.0
// Two services as they were written for nebis-express 0.7.0. "express" has the watching form. "pools" has one
// transaction, and commits through another pool. Usage: node express_user.cjs express|pools write|verify PORT
const { existsSync, writeFileSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const express = require("express");
const { effects, receipts, watchReceipts } = require("nebis-express");
const { Pool } = require("pg");

const [service, mode, port] = process.argv.slice(2);
const pool = new Pool();
const app = express().use(express.json());
// The recorded receipts must not expire.
const options = { retentionSeconds: 50 * 365 * 86400 };

/**
 * An order that stops at this point creates a file, and waits until that is removed.
 * @param {string} point @param {string} order
 */
async function stopsAt(point, order) {
  if (mode !== "write" || !order.endsWith(point)) return false;
  writeFileSync(`${service}.${order}`, "");
  while (existsSync(`${service}.${order}`)) await sleep(50);
  return true;
}

/** @type {import("express").RequestHandler} */
async function book({ body: { order } }, res) {
  if (await stopsAt("before-write", order)) return void res.status(429).end();
  await stopsAt("before-commit", order);
  await pool.query("INSERT INTO entry VALUES ($1)", [order]);
  await stopsAt("after-commit", order);
  res.status(order.startsWith("limited") && mode === "write" ? 429 : 201).json({ mode });
}

async function main() {
  if (service === "pools") {
    app.post("/pools", receipts(app, new Pool(), options).transaction(book));
  } else {
    await watchReceipts(app, pool, options);
    app.post("/express", effects("database"), book);
  }
  app.listen(Number(port), "127.0.0.1");
}

void main();
