// Posts an order to each URL with fetch, and retries once after a network error.
const headers = { "Content-Type": "application/json", "Idempotency-Key": "k1" };
for (const url of process.argv.slice(2)) {
  const post = () => fetch(url, { method: "POST", headers, body: '{"item":"tea"}' });
  const response = await post().catch(post);
  console.log(`${await response.text()} ${response.status} ${response.headers.get("Idempotency-Replayed")}`);
}
