import { useEffect, useRef, useState } from "preact/hooks";
import type { Job } from "../api/bulk";
import { ApiError, asApiError, get, post } from "../api/client";

const pollMillis = 100; // the server also waits before it responds
const retryMillis = 2000;
const storageKey = "nebis.job";

/** The id of a job that was applied in this tab, until its dialog is closed. It lets a reload show the job again. */
export function rememberedJob(): string | undefined {
  try {
    return sessionStorage.getItem(storageKey) ?? undefined;
  } catch {
    return undefined;
  }
}

function rememberJob(id?: string) {
  try {
    if (id) sessionStorage.setItem(storageKey, id);
    else sessionStorage.removeItem(storageKey);
  } catch {
    // The browser blocks storage. The job still runs.
  }
}

const isRunning = (job?: Job) => job?.state === "planning" || job?.state === "applying";
const isTemporary = (error: ApiError) => error.status === 0 || error.status >= 500;

/** Frees a plan on the server. If that fails, it expires there. */
function discard(job?: Job) {
  if (job?.state === "planning" || job?.state === "planned")
    post(`bulk/jobs/${job.id}/stop`, {}).catch(() => undefined);
}

interface JobState {
  job?: Job;
  error?: ApiError;
  /** A request of the operator is under way. */
  sending?: boolean;
}

/** Starts and follows one job at a time. */
export function useJob(resumed?: string) {
  const [state, setState] = useState<JobState>({
    job: resumed ? { id: resumed, state: "applying", progress: 0, plan: null, summary: null, error: null } : undefined,
  });
  const latest = useRef(0);
  const { job, error, sending } = state;

  async function follow(response: Promise<Job>) {
    const request = ++latest.current;
    try {
      const next = await response;
      if (request !== latest.current) return;
      setState(next.error ? { error: new ApiError(next.error.status, next.error) } : { job: next });
    } catch (failure) {
      if (request === latest.current) setState((old) => ({ job: old.job, error: asApiError(failure) }));
    }
  }

  function send(path: string, body: object) {
    setState((old) => ({ job: old.job, sending: true }));
    void follow(post(path, body));
  }

  function reset() {
    latest.current++;
    discard(job);
    rememberJob(undefined);
    setState({});
  }

  useEffect(() => {
    if (!job || !isRunning(job) || sending || (error && !isTemporary(error))) return;
    const request = latest.current;
    const poll = () => request === latest.current && void follow(get(`bulk/jobs/${job.id}`));
    const timer = setTimeout(poll, error ? retryMillis : pollMillis);
    return () => clearTimeout(timer);
  }, [job, error, sending]);

  return {
    ...state,
    reset,
    plan: (request: object) => {
      reset();
      send("bulk/jobs", request);
    },
    apply: (reason: string) => {
      if (!job?.plan || sending) return;
      rememberJob(job.id);
      send(`bulk/jobs/${job.id}/apply`, { count: job.plan.count, to_free: job.plan.to_free, reason });
    },
    stop: () => job && send(`bulk/jobs/${job.id}/stop`, {}),
  };
}
