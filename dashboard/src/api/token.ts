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

const token = takeToken();

/** What a dashboard without a login asks for. */
export const tokenHeaders: Record<string, string> = token && /^[\w-]+$/.test(token) ? { "Nebis-Token": token } : {};
