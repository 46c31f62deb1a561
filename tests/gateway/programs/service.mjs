// An order service. Prints its port. POST places an order, and GET returns the number of orders.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";

let orders = 0;
const server = createServer(async (request, response) => {
  if (request.method === "GET") return response.end(String(orders));
  const order = await json(request);
  response.writeHead(201).end(JSON.stringify({ id: ++orders, ...order }));
});
server.listen(0, "127.0.0.1", () => console.log(String(server.address().port)));
