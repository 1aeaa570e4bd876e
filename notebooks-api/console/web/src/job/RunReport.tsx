import type { Job } from '../api/client'
import { count, sentence } from '../format/text'
import { formatDuration } from '../format/time'

const seconds = (n = 0) => (n < 60 ? `${Number(n.toFixed(1))} s` : formatDuration(n * 1000))

// RunReport shows where the time of a Spark application's latest run went, and which settings could help.
export function RunReport({ job: { report } }: { job: Job }) {
  if (!report) return null
  const lost = Object.entries(report.lostExecutors ?? {}).map(([fault, n]) => `${count(n, 'executor')} (${fault})`)
  return (
    <section>
      <div className="head">
        <h2>Run report</h2>
        <span className="q">{seconds(report.queuedSeconds)} queued, {seconds(report.startingSeconds)} starting, {seconds(report.runningSeconds)} running</span>
      </div>
      {report.findings?.map(({ code, setting, message }) => <p key={code + setting}>{sentence(message)}</p>)}
      {lost.length > 0 && <p>Lost: {lost.join(', ')}.</p>}
      {report.stages && (
        <table className="compact" aria-label="Slowest stages">
          <thead>
            <tr>{['Stage', 'Time', 'Tasks', 'Median task', 'Longest task', 'Garbage collection', 'Spill'].map((name) => <th key={name}>{name}</th>)}</tr>
          </thead>
          <tbody>
            {report.stages.map((stage) => (
              <tr key={`${stage.id}.${stage.attempt ?? 0}`}>
                <td>{stage.id} <span className="q">{stage.name}</span></td>
                <td>{stage.running && 'over '}{seconds(stage.seconds)}</td>
                <td>{stage.tasks}</td>
                <td>{stage.longestTaskSeconds ? seconds(stage.medianTaskSeconds) : '–'}</td>
                <td>{stage.longestTaskSeconds ? seconds(stage.longestTaskSeconds) : '–'}</td>
                <td>{seconds(stage.gcSeconds)}</td>
                <td>{Math.floor((stage.spilledBytes ?? 0) / 2 ** 20)} MiB</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {report.incomplete && <p className="q">{sentence(report.incomplete)}</p>}
    </section>
  )
}
