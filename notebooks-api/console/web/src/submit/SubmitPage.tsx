import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link, useSearchParams } from 'react-router'

import { me } from '../api/queries'
import { kindName } from '../format/text'
import { Field } from '../ui/Field'
import { Segments } from '../ui/Segments'
import { Failed, Loading, Note } from '../ui/states'
import { blank } from './blank'
import type { Draft, Source } from './draft'
import { Editor } from './Editor'
import { textAt } from './manifest'
import { cloneQuery, sourceOf, templatesQuery } from './sources'
import { nightly } from './When'
import './submit.css'

const origins = [
  { value: 'container', label: 'Container' }, { value: 'spark', label: 'Spark' }, { value: 'tensorflow', label: 'TensorFlow' },
  { value: 'template', label: 'Template' }, { value: 'manifest', label: 'Manifest' },
] as const

// SubmitPage submits a job or creates a schedule. The URL holds the starting point: from and template, or clone.
export default function SubmitPage() {
  const [params] = useSearchParams()
  const clone = params.get('clone')
  return (
    <>
      <title>Submit a job · Muster</title>
      {clone ? <FromClone key={clone} id={clone} /> : <FromScratch />}
    </>
  )
}

function useParam(name: string): [string, (value: string) => void] {
  const [params, set] = useSearchParams()
  return [params.get(name) ?? '', (value) => set({ ...Object.fromEntries(params), [name]: value }, { replace: true })]
}

function FromScratch() {
  const [from, setFrom] = useParam('from')
  const [templateName, setTemplateName] = useParam('template')
  const templates = useQuery(templatesQuery)
  const origin = origins.find(({ value }) => value === from)?.value ?? 'container'
  const template = templates.data?.find(({ name }) => name === templateName) ?? templates.data?.[0]
  const source = origin === 'template' ? template && sourceOf(template) : origin === 'manifest' ? {} : { manifest: blank[origin], isScript: origin === 'container' }
  return (
    <>
      <h1 className="headline">Submit a job</h1>
      <div className="bar origin">
        <Segments label="Start from" value={origin} options={[...origins]} onChange={setFrom} />
        {origin === 'template' && template && (
          <>
            <select aria-label="Template" value={template.name} onChange={(event) => setTemplateName(event.target.value)}>
              {templates.data?.map(({ name, kind }) => <option key={name} value={name}>{name} ({kindName(kind)})</option>)}
            </select>
            <span className="q">{template.description}</span>
          </>
        )}
      </div>
      {origin === 'template' && <Failed of={templates} />}
      {origin === 'template' && templates.data?.length === 0 && <Note title="No templates"><p>An administrator can define templates for common jobs.</p></Note>}
      <Drafts name={origin === 'template' ? `template ${template?.name ?? ''}` : origin} source={source} />
    </>
  )
}

function FromClone({ id }: { id: string }) {
  const clone = useQuery(cloneQuery(id))
  return (
    <>
      <h1 className="headline">Clone and edit</h1>
      {clone.isPending && <Loading label="the job" />}
      {!clone.data ? <Failed of={clone} /> : (
        <>
          <p className="subhead">
            {clone.data.fromSchedule ? 'The run was deleted, so this copy has the current settings of its schedule.' : 'The copy keeps all settings, including settings that the form does not show. It is not suspended.'}
            {' '}<Link to={`/jobs/${encodeURIComponent(id)}`}>The original</Link> does not change.
          </p>
          <Drafts name="clone" source={{ manifest: clone.data.manifest }} />
        </>
      )}
    </>
  )
}

// Drafts keeps the user's input for each source, so that switching between sources loses nothing.
function Drafts({ name, source }: { name: string; source: Source | undefined }) {
  const user = useQuery(me)
  const [drafts, setDrafts] = useState<Record<string, Draft>>({})
  const [wantedNamespace, setNamespace] = useParam('namespace')
  const [when] = useParam('when')
  const [timing, setTiming] = useState(when === 'schedule' ? nightly : undefined)
  if (!user.data) return user.isPending ? <Loading label="your namespaces" /> : <Failed of={user} />
  const preferred = [wantedNamespace, textAt(source?.manifest, ['metadata', 'namespace']), user.data.namespace].filter(Boolean)
  // The server checks a limited number of namespaces, so its list can be incomplete.
  const namespaces = [...new Set([...(user.data.namespaces ?? []), ...(user.data.everywhere || user.data.more ? preferred : [])])]
  const namespace = preferred.find((candidate) => namespaces.includes(candidate)) ?? namespaces[0]
  if (!namespace) return <Note title="You do not have permission to submit jobs"><p>Ask an administrator of your namespace for the Kubernetes role edit.</p></Note>
  if (!source) return null
  const namespaceInput = (error: string | undefined) => (
    <Field label="Namespace" error={error}>
      {(control) => (
        <select {...control} value={namespace} onChange={(event) => setNamespace(event.target.value)}>
          {namespaces.map((option) => <option key={option}>{option}</option>)}
        </select>
      )}
    </Field>
  )
  return (
    <Editor
      key={name} source={source} draft={drafts[name] ?? { edits: {} }} onChange={(update) => setDrafts((all) => ({ ...all, [name]: update(all[name] ?? { edits: {} }) }))}
      namespace={namespace} namespaceInput={namespaceInput} timing={timing} onTiming={setTiming}
    />
  )
}
