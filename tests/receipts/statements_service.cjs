// Prints whether the package takes each case on standard input for a write.
const { readFileSync } = require("node:fs");
const { cachedCatalog } = require("nebis-express/dist/catalog");
const { kindsOf, mayWrite } = require("nebis-express/dist/statements");
const { Pool } = require("pg");

const pool = new Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });
void cachedCatalog(pool)().then(({ harmless }) => {
  const cases = JSON.parse(readFileSync(0, "utf8"));
  process.stdout.write(JSON.stringify(cases.map(({ sql }) => kindsOf(sql, harmless).some(mayWrite))));
});
