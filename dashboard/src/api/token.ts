const storageKey = "nebis.token";

/** Moves the token from the address into this origin's storage. A cookie would also reach the host's other ports. */
function takeToken(): string | null {
  const given = new URLSearchParams(location.search).get("token");
  try {
    if (given === null) return localStorage.getItem(storageKey);
    localStorage.setItem(storageKey, given);
    history.replaceState(null, "", location.origin + location.pathname + location.hash);
  } catch {
    // Without storage, the token stays in the address.
  }
  return given;
}

/** What a dashboard without a login asks for. After a restart, another tab may have stored a new token. */
export function tokenHeaders(): Record<string, string> {
  const token = takeToken();
  return token && /^[\w-]+$/.test(token) ? { "Nebis-Token": token } : {};
}
