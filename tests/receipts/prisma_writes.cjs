// A write through Prisma, for node_watching_service.cjs.
const { createRequire } = require("node:module");
const { setTimeout: sleep } = require("node:timers/promises");

const load = createRequire(require.resolve("./prisma/package.json"));
const adapter = new (load("@prisma/adapter-pg").PrismaPg)(
  { connectionString: process.env.DATABASE_URL },
  { schema: "shop" },
);
const prisma = new (load("@prisma/client").PrismaClient)({ adapter });
let tick;

module.exports = {
  // Prisma sends the statements of one tick from the first one's context.
  prisma: ({ name }) =>
    prisma.$transaction(
      async (transaction) => {
        await (tick ??= sleep(50).finally(() => (tick = undefined)));
        await transaction.entry.create({ data: { name } });
      },
      { maxWait: 60_000, timeout: 60_000 },
    ),
};
