import { useCallback, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ActionDialog } from "../actions/ActionDialog";
import { get } from "../api/client";
import type { Action, Session, Status, StoredRecord } from "../api/types";
import { useQuery } from "../api/useQuery";
import { BulkDialog } from "../bulk/BulkDialog";
import type { BulkTask } from "../bulk/draft";
import { rememberedJob } from "../bulk/useJob";
import { ErrorState, Loading } from "../components/States";
import { t } from "../i18n";
import { type Shell, ShellContext } from "../lib/context";
import { setServerTime } from "../lib/format";
import { usePreferences } from "../lib/preferences";
import { type Route, useRoute } from "../lib/route";
import { Alerts } from "./Alerts";
import { CurrentPage, sectionOf } from "./pages";
import { ShortcutsDialog, useShortcuts } from "./Shortcuts";
import { Settings, Sidebar } from "./Sidebar";

const toastMillis = 8000;

async function loadStatus(path: string): Promise<Status> {
  const status = await get<Status>(path);
  setServerTime(status.now);
  return status;
}

function useToast() {
  const [toast, setToast] = useState<{ message: string }>();
  useEffect(() => {
    const timer = setTimeout(() => setToast(undefined), toastMillis);
    return () => clearTimeout(timer);
  }, [toast]);
  return [toast?.message, (message: string) => setToast({ message })] as const;
}

/** Does for a new page what a browser does after loading one: sets the title, the scroll position and the focus. */
function usePageChange(route: Route) {
  const main = useRef<HTMLElement>(null);
  const section = sectionOf(route);
  const title = section ? `${t.pages[section.name].title} · Nebis` : "Nebis";
  useLayoutEffect(() => {
    document.title = title;
  }, [title]);
  useLayoutEffect(() => {
    scrollTo(0, 0);
    main.current?.focus({ preventScroll: true });
  }, [route.path, route.query.cursor]);
  useEffect(() => keepFocus(main), []);
  return main;
}

/** Moves the focus to the page when its element goes, such as the button of a row that was settled. */
function keepFocus(main: { current: HTMLElement | null }) {
  let focused: EventTarget | null = null;
  const remember = (event: FocusEvent) => void (focused = event.target);
  const observer = new MutationObserver(() => {
    const isLost = focused instanceof Node && !focused.isConnected && document.activeElement === document.body;
    if (isLost) main.current?.focus({ preventScroll: true });
  });
  addEventListener("focusin", remember);
  observer.observe(document.body, { childList: true, subtree: true });
  return () => {
    removeEventListener("focusin", remember);
    observer.disconnect();
  };
}

function Footer({ version, showHelp }: { version: string; showHelp: () => void }) {
  return (
    <footer class="page-footer">
      <span translate={false}>Nebis {version}</span>
      <span>{t.shell.timeZone(Intl.DateTimeFormat().resolvedOptions().timeZone)}</span>
      <button onClick={showHelp}>{t.keys.title}</button>
      <a href="api/v1/openapi.json">API</a>
      <a href="licenses.txt">{t.shell.licenses}</a>
    </footer>
  );
}

function Frame({ session }: { session: Session }) {
  const route = useRoute();
  const main = usePageChange(route);
  const status = useQuery("status", true, loadStatus);
  const [toast, notify] = useToast();
  const [dialog, setDialog] = useState<"help" | { action: Action; record: StoredRecord }>();
  const [bulk, setBulk] = useState<{ task?: BulkTask } | undefined>(() => (rememberedJob() ? {} : undefined));
  const showHelp = useCallback(() => setDialog("help"), []);
  // An action may end after its dialog was closed. It must not close the next one.
  const close = () => setDialog((open) => (open === dialog ? undefined : open));
  useShortcuts(showHelp);
  useLayoutEffect(() => setDialog(undefined), [route.path]);

  const shell: Shell = {
    session,
    status,
    notify,
    startAction: (action, record) => setDialog({ action, record }),
    startBulk: (task) => setBulk({ task }),
  };
  return (
    <ShellContext.Provider value={shell}>
      <div class="frame">
        <Sidebar route={route} />
        <main ref={main} class="stack" tabIndex={-1}>
          <Alerts />
          <CurrentPage route={route} />
        </main>
        <Settings />
        <Footer version={session.version} showHelp={showHelp} />
      </div>
      {dialog === "help" && <ShortcutsDialog onClose={close} />}
      {typeof dialog === "object" && <ActionDialog initial={dialog.action} record={dialog.record} onClose={close} />}
      {bulk && <BulkDialog task={bulk.task} onClose={() => setBulk(undefined)} />}
      <div class="toast" role="status">
        {toast}
      </div>
    </ShellContext.Provider>
  );
}

export function App() {
  usePreferences();
  const { data, error } = useQuery<Session>("session", false);
  const session = useRef(data);
  session.current = data ?? session.current; // an open dialog outlives a restart of the server
  if (session.current) return <Frame session={session.current} />;
  return <main class="splash">{error ? <ErrorState error={error} /> : <Loading />}</main>;
}
