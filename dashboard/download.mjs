// Does what `npm ci --omit=dev` does in the current folder, on a system without npm. It follows npm's settings for the
// registry, its login and the proxy, and checks each package against the lock file's hash before it unpacks it.
// NODE_PATH must lead to the modules of Debian's node-registry-auth-token.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import process from "node:process";

const require = createRequire(import.meta.url);
const settings = require("@pnpm/npm-conf")();
const registryOf = require("registry-auth-token/registry-url");
const loginFor = require("registry-auth-token");

const maxBytes = 64 * 1024 * 1024;

/** @param {string} message */
function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}

/**
 * curl reads these from its input, because other users can see a command line. It knows the proxy variables itself.
 * @param {string} registry
 * @param {string} path
 * @returns {string}
 */
function curlOptions(registry, path) {
  const login = loginFor(registry, { recursive: true });
  const options = {
    url: registry + path,
    header: login && `Authorization: ${login.type} ${login.token}`,
    proxy: settings.get("https-proxy") || settings.get("proxy"),
    noproxy: settings.get("noproxy"),
    cacert: settings.get("cafile"),
  };
  const lines = Object.entries(options).flatMap(([name, value]) =>
    value ? `${name} = ${JSON.stringify(String(value))}` : [],
  );
  if (settings.get("strict-ssl") === false) lines.push("insecure");
  return lines.join("\n");
}

/**
 * @param {string} name
 * @param {{ version: string, integrity: string }} locked
 * @returns {Buffer}
 */
function download(name, { version, integrity }) {
  const [scope, base] = name.startsWith("@") ? name.split("/") : [undefined, name];
  const flags = "--config - --fail --location --silent --show-error --retry 3 --connect-timeout 30 --speed-time 60";
  const curl = spawnSync("curl", flags.split(" "), {
    input: curlOptions(registryOf(scope), `${name}/-/${base}-${version}.tgz`),
    maxBuffer: maxBytes,
  });
  if (curl.status !== 0) {
    const cause = curl.error?.message ?? curl.stderr.toString().trim();
    fail(`Cannot download ${name} ${version}: ${cause}\nCheck the registry and the proxy in ~/.npmrc, or install npm.`);
  }
  if (`sha512-${createHash("sha512").update(curl.stdout).digest("base64")}` !== integrity) {
    fail(`${name} ${version} does not match its hash in package-lock.json. Check the registry in ~/.npmrc.`);
  }
  return curl.stdout;
}

rmSync("node_modules", { recursive: true, force: true });
for (const [folder, locked] of Object.entries(JSON.parse(readFileSync("package-lock.json", "utf8")).packages)) {
  const isForThisMachine =
    (locked.os?.includes(process.platform) ?? true) && (locked.cpu?.includes(process.arch) ?? true);
  if (folder === "" || locked.dev || !isForThisMachine) continue;
  const name = folder.split("node_modules/").at(-1);
  const archive = download(name, locked);
  mkdirSync(folder, { recursive: true });
  const tar = spawnSync("tar", ["-xz", "--no-same-owner", "--strip-components=1", "-C", folder], { input: archive });
  if (tar.status !== 0) fail(`Cannot unpack ${name} into ${folder}: ${tar.error?.message ?? tar.stderr}`);
}
