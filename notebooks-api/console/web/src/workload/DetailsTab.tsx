import { useQuery } from '@tanstack/react-query'

import { CopyButton } from '../ui/CopyButton'
import { Failed, Loading } from '../ui/states'
import { Containers } from './Containers'
import { Facts } from './Facts'
import { Failure } from './Failure'
import { Forbidden } from './Forbidden'
import { Pods } from './Pods'
import { detailsQuery } from './queries'
import { type TabProps, isSchedule } from './workload'

export default function DetailsTab({ workload }: TabProps) {
  const query = useQuery(detailsQuery(workload))
  const details = query.data
  if (!details) return query.error ? <Failed of={query} /> : <Loading label="details" />
  const failedPod = details.pods.find(({ cause, exitCode }) => cause && exitCode)
  const mayHavePods = !isSchedule(workload) && !details.deleted && !details.forbidden?.includes('pods')
  return (
    <>
      <Failed of={query} />
      {(workload.failed === true || (workload.live && failedPod)) && <Failure workload={workload} pod={failedPod} />}
      <Facts details={details} />
      {details.deleted && <p className="q remark">The job was deleted, so its image, pods and manifest are no longer available.</p>}
      <Forbidden resources={details.forbidden} />
      <Containers containers={details.containers} />
      {mayHavePods && <Pods workload={workload} pods={details.pods} more={details.morePods ?? false} />}
      {details.manifest && <Manifest text={details.manifest} />}
    </>
  )
}

function Manifest({ text }: { text: string }) {
  return (
    <section>
      <div className="head">
        <h2>Manifest</h2>
        <span className="q">without the fields that the cluster has set</span>
        <span className="end"><CopyButton text={text} name="the manifest" /></span>
      </div>
      <pre className="excerpt" tabIndex={0} role="region" aria-label="Manifest">{text}</pre>
    </section>
  )
}
