import { type ReactNode, useEffect, useRef, useState } from 'react'

import type { Forecast } from '../api/client'
import { FormDialog } from '../ui/FormDialog'
import { summarizeForecast } from '../whatif/forecast'
import { Estimate } from './Estimate'
import { type Draft, type Errors, type Source, applyEdits, inspect, isLocked, locate } from './draft'
import { FieldInput } from './FieldInput'
import type { FormField } from './fields'
import { fieldsOf, formOf } from './forms'
import { get, toYAML } from './manifest'
import { ManifestInput } from './ManifestInput'
import { ModeButton } from './ModeButton'
import { buildScript, scriptLabels } from './script'
import { useSubmission } from './useSubmission'
import { type Timing, When } from './When'

interface Props {
  source: Source
  draft: Draft
  // onChange takes a function, because an upload can change the draft between a render and the next keystroke.
  onChange: (update: (draft: Draft) => Draft) => void
  namespace: string
  namespaceInput: (error: string | undefined) => ReactNode
  timing: Timing | undefined
  onTiming: (timing: Timing | undefined) => void
}

// Editor edits a job in a form or as text, shows its expected start, and submits it.
export function Editor({ source, draft, onChange, namespace, namespaceInput, timing: wantedTiming, onTiming }: Props) {
  const original = source.manifest ?? {}
  const form = formOf(original)
  const manifestWith = (edits: Draft['edits']) => applyEdits(original, fieldsOf(form), edits)
  const text = draft.text ?? (form ? undefined : source.manifest ? toYAML(manifestWith({})) : '')
  const fields = text === undefined ? fieldsOf(form) : []
  const hasOwnTiming = get(original, ['spec', 'schedule']) !== undefined
  const timing = hasOwnTiming ? undefined : wantedTiming
  const query = { namespace, ...timing, ...(source.template && { template: source.template.name }) }
  const inputWith = (edits: Draft['edits']) => Object.fromEntries(fields.map(({ label, read }) => [label, edits[label] ?? read(original) ?? '']))
  const submissionWith = (edits: Draft['edits']) => ({ query, body: text ?? (source.isScript ? inputWith(edits) : JSON.stringify(manifestWith(edits))) })

  const { invalid, standIns } = inspect(original, fields, draft.edits)
  const isPreviewable = Object.keys(invalid).length === 0 && text?.trim() !== ''
  const missing = text?.trim() === '' ? ['Manifest'] : Object.keys(standIns)
  const { dryRun, problem, busy, send, unconfirmed } = useSubmission(submissionWith(draft.edits), isPreviewable ? submissionWith({ ...draft.edits, ...standIns }) : null)
  const { formRef, failed, fail } = useFocusOnError()
  const rejected = locate(problem, fields, source.isScript && text === undefined ? scriptLabels : {})
  // A problem that belongs to no input is shown at the manifest's text, or else beside the button.
  const other = problem && Object.keys(rejected).length === 0 ? `${problem.message}. ${problem.detail}` : undefined
  const errors: Errors = { Manifest: other, ...rejected, ...invalid, ...(failed && Object.fromEntries(missing.map((label) => [label, 'This field is required.']))) }

  const formText = async () => toYAML(source.isScript ? await buildScript(inputWith({ ...draft.edits, ...standIns })) : manifestWith(draft.edits))
  const setText = (value: string | undefined) => onChange((latest) => ({ ...latest, text: value }))
  const input = (field: FormField) => (
    <FieldInput
      key={field.label} field={field} value={draft.edits[field.label] ?? field.read(original)} error={errors[field.label]} locked={isLocked(field, source)}
      namespace={namespace} onChange={(value) => onChange((latest) => ({ ...latest, edits: { ...latest.edits, [field.label]: value } }))}
    />
  )
  const isRejected = problem !== undefined && problem.status !== 401
  const hasErrors = isRejected || Object.keys(invalid).length > 0
  const placeholder = hasErrors ? 'Correct the error to get an estimate.' : (dryRun.error?.message ?? 'The estimate appears while you type.')
  return (
    <div className="two slim submit">
      <div>
        <form
          id="job" ref={formRef} aria-label="Job" noValidate
          onSubmit={(event) => {
            event.preventDefault()
            if (isPreviewable && missing.length === 0) send(fail)
            else fail()
          }}
        >
          <fieldset className="fields">
            <legend>Job</legend>
            {namespaceInput(errors.Namespace)}
            {text === undefined ? form?.job.map(input) : <ManifestInput text={text} error={errors.Manifest} namespace={namespace} onChange={setText} />}
          </fieldset>
          {text === undefined && <fieldset className="fields"><legend>Program</legend>{form?.program.map(input)}</fieldset>}
          {text === undefined && <fieldset className="fields"><legend>Resources</legend>{form?.resources.map(input)}</fieldset>}
          {!hasOwnTiming && <When timing={timing} error={errors.Schedule} onChange={onTiming} />}
        </form>
        {form && <ModeButton text={text} formText={formText} onChange={setText} />}
      </div>
      <div className="outcome">
        <Estimate job={isPreviewable && !isRejected ? dryRun.data?.job : undefined} placeholder={placeholder} busy={dryRun.isFetching} />
        <p className="error" role="alert">{text === undefined && other}</p>
        <button form="job" className="btn go tall" disabled={busy}>{timing || hasOwnTiming ? 'Create the schedule' : 'Submit the job'}</button>
      </div>
      {unconfirmed && <NeverStartsDialog forecast={unconfirmed.forecast} onConfirm={() => unconfirmed.confirm(fail)} onClose={unconfirmed.dismiss} />}
    </div>
  )
}

function NeverStartsDialog({ forecast, onConfirm, onClose }: { forecast: Forecast; onConfirm: () => void; onClose: () => void }) {
  const { sentence, detail } = summarizeForecast(forecast, new Date())
  return (
    <FormDialog title="Submit a job that cannot start?" action="Submit anyway" danger onSubmit={() => Promise.resolve().then(onConfirm)} onClose={onClose}>
      <p>{sentence} {detail}</p>
      <p>The job will wait until you cancel it or the cluster changes.</p>
    </FormDialog>
  )
}

// useFocusOnError moves the focus to the first invalid input after each failed attempt to submit.
function useFocusOnError() {
  const formRef = useRef<HTMLFormElement>(null)
  const [failures, setFailures] = useState(0)
  useEffect(() => {
    if (failures > 0) formRef.current?.querySelector<HTMLElement>('[aria-invalid=true]')?.focus()
  }, [failures])
  return { formRef, failed: failures > 0, fail: () => setFailures((n) => n + 1) }
}
