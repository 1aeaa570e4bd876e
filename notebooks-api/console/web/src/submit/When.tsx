import { Field } from '../ui/Field'
import { Segments } from '../ui/Segments'

// Timing is the schedule on which a job runs.
export interface Timing {
  schedule: string
  timeZone: string
}

const localZone = Intl.DateTimeFormat().resolvedOptions().timeZone
const zones = [...new Set(['UTC', localZone, ...Intl.supportedValuesOf('timeZone')])]

export const nightly: Timing = { schedule: '0 2 * * *', timeZone: localZone }

interface Props {
  // timing is undefined for a job that runs now.
  timing: Timing | undefined
  error: string | undefined
  onChange: (timing: Timing | undefined) => void
}

export function When({ timing, error, onChange }: Props) {
  return (
    <fieldset className="fields">
      <legend>When</legend>
      <div className="full">
        <Segments
          label="When to run" value={timing ? 'schedule' : 'now'} options={[{ value: 'now', label: 'Now' }, { value: 'schedule', label: 'On a schedule' }]}
          onChange={(value) => onChange(value === 'now' ? undefined : (timing ?? nightly))}
        />
      </div>
      {timing && (
        <>
          <Field label="Schedule" hint="Minute, hour, day, month, weekday. 0 2 * * * is every day at 02:00." error={error}>
            {(control) => <input {...control} className="field m" value={timing.schedule} onChange={(event) => onChange({ ...timing, schedule: event.target.value })} />}
          </Field>
          <Field label="Time zone">
            {(control) => (
              <select {...control} value={timing.timeZone} onChange={(event) => onChange({ ...timing, timeZone: event.target.value })}>
                {zones.map((zone) => <option key={zone}>{zone}</option>)}
              </select>
            )}
          </Field>
        </>
      )}
    </fieldset>
  )
}
