import type { Job } from '../api/client'
import { formatTime } from '../format/time'
import { summarizeForecast } from '../whatif/forecast'

function summarize({ schedule, forecast }: Job) {
  if (!schedule) return forecast && summarizeForecast(forecast, new Date())
  const at = schedule.nextRun ? formatTime(new Date(schedule.nextRun), new Date()) : 'suspended'
  return { time: { at, caption: schedule.nextRun ? 'first run, in your time zone' : 'no run is planned', detail: '' }, mark: '', sentence: '', detail: '' }
}

// shortenPath shortens the path in a warning about a request or limit. The form has one input for both.
function shortenPath(warning: string): string {
  return warning.replace(/^\S+\.resources\.(requests|limits)\./, '')
}

// Estimate shows when the job from a dry run would start. Without a job, it shows the placeholder.
export function Estimate({ job, placeholder, busy }: { job: Job | undefined; placeholder: string; busy: boolean }) {
  const summary = job && summarize(job)
  return (
    <div className="estimate" role="status" aria-label="Expected start" aria-busy={busy}>
      <h2>Expected start</h2>
      {summary ? (
        <>
          <p className="when"><b className={summary.mark}>{summary.time.at}</b><span>{summary.time.caption}</span>{summary.time.detail && <span className="q">{summary.time.detail}</span>}</p>
          <p>{summary.sentence} <span className="q">{summary.detail}</span></p>
        </>
      ) : <p>{placeholder}</p>}
      {[...new Set(job?.warnings?.map(shortenPath))].map((warning) => <p key={warning} className="wants">{warning}</p>)}
    </div>
  )
}
