import { useQuery } from '@tanstack/react-query'

import { count, capitalize, list } from '../format/text'
import { formatValue } from '../metrics/units'
import { NamespaceSelect, useNamespace } from '../ui/Namespace'
import { Failed, Loading, Note } from '../ui/states'
import { Terminal } from '../ui/Terminal'
import { Activity } from './Activity'
import { ImageTable } from './ImageTable'
import { type Project, isNotInstalled, projectQuery } from './queries'
import './images.css'

export default function ImagesPage() {
  const namespace = useNamespace()
  const query = useQuery(projectQuery(namespace))
  const project = query.data
  if (isNotInstalled(query.error)) {
    return (
      <Note title="This cluster has no image registry." page>
        <title>Images · Muster</title>
        <p>Muster's registry stores private images for each namespace. An administrator can install it with the chart value <code>registry.enabled</code>.</p>
      </Note>
    )
  }
  return (
    <div className="images">
      <title>Images · Muster</title>
      <h1 className="headline">{project ? headline(project) : 'Images'}</h1>
      {project && (
        <p className="subhead">
          To add an image, run <code>muster registry login</code> and push to <code>{project.host}/{namespace}/REPOSITORY:TAG</code>.
          {project.immutableTags.length > 0 && ` The tags ${list(project.immutableTags)} are immutable.`}
        </p>
      )}
      {project?.warning && <p className="stale" role="status">{capitalize(project.warning)}</p>}
      <section className="near">
        <div className="bar">
          <NamespaceSelect />
          {project && <Quota project={project} />}
        </div>
        <Failed of={query} />
        {query.isPending && <Loading label="images" />}
        {project && <ImageTable key={namespace} project={project} />}
      </section>
      {project && <Activity namespace={namespace} />}
      <Terminal command="muster image list" args={[['-n', namespace]]} />
    </div>
  )
}

function headline({ images, usedBytes, quotaBytes }: Project): string {
  if (images.length === 0) return 'This namespace has no images.'
  const quota = quotaBytes > 0 ? ` of ${formatValue(quotaBytes, 'bytes')}` : ''
  return `${count(images.length, 'image uses', 'images use')} ${formatValue(usedBytes, 'bytes')}${quota}.`
}

function Quota({ project: { usedBytes, quotaBytes } }: { project: Project }) {
  if (quotaBytes === 0) return <span className="q">No quota</span>
  const percent = Math.min(100, (100 * usedBytes) / quotaBytes)
  return (
    <>
      <span className={percent >= 90 ? 'image-quota nearly-full' : 'image-quota'} aria-hidden="true"><i style={{ width: `${percent}%` }} /></span>
      {percent < 100
        ? <span className="q">{formatValue(quotaBytes - usedBytes, 'bytes')} free</span>
        : <span className="error">The quota is full. Delete images, or ask an administrator for a larger quota.</span>}
    </>
  )
}
