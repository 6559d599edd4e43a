// A job of the process, followed until it rests.
import { useState } from "preact/hooks";
import type { Job } from "../api_types";
import { getJob } from "../core/api";
import { number } from "../core/format";
import { usePoll } from "../core/live";
import { Notes, Notice } from "../ui/notices";
import { Badge } from "../ui/parts";

export const isActive = (job?: Job) => job?.state === "counting" || job?.state === "running";

export function useJob() {
  const [job, setJob] = useState<Job>();
  const follow = async () => {
    const read = await getJob(job?.id ?? "");
    setJob((old) => (old?.id === read.id && isActive(old) ? read : old));
  };
  const { failure } = usePoll(job?.id ?? "", follow, { everyMs: 400, always: true, off: !isActive(job) });
  return { job, setJob, lost: isActive(job) ? failure : undefined };
}

export const Progress = ({ job }: { job: Job }) => (
  <div class="progress">
    <progress max={job.total || 1} value={job.handled} aria-label="Progress" />
    <span>
      {number(job.changed)} of {number(job.total)} changed
    </span>
  </div>
);

export const Outcome = ({ job }: { job: Job }) => (
  <>
    <div class="row" role="status">
      <Badge word={job.state} tone={job.state === "done" && job.changed < job.total ? "warn" : undefined} />
      <Progress job={job} />
    </div>
    {job.error && <Notice tone="bad">{job.error}</Notice>}
    <Notes tone="warn" texts={[job.warning, ...job.refused]} />
  </>
);
