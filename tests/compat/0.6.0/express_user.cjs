// SPDX-License-Identifier: Apache-2.0
// A service as it was written for nebis-express 0.6.0. Usage: node express_user.cjs write|verify PORT
const { writeFileSync } = require("node:fs");
const express = require("express");
const { receipts } = require("nebis-express");
const { Pool } = require("pg");

const [mode, port] = process.argv.slice(2);
const pool = new Pool();
const app = express().use(express.json());
// The recorded receipts must not expire.
const { transaction, afterCommit } = receipts(app, pool, { retentionSeconds: 50 * 365 * 86400 });

/** @param {string} point @param {string} order */
async function hangAt(point, order) {
  if (mode !== "write" || !order.endsWith(point)) return;
  await new Promise(() => writeFileSync(`express.${order}`, ""));
}

app.post(
  "/express",
  transaction(async ({ body: { order } }, res) => {
    await pool.query("INSERT INTO entry VALUES ($1)", [order]);
    if (mode === "write" && order === "failed") return void res.status(500).end();
    await hangAt("before-commit", order);
    afterCommit(() => hangAt("after-commit", order));
    res.status(201).json({ order, mode });
  }),
);
app.listen(Number(port), "127.0.0.1");
