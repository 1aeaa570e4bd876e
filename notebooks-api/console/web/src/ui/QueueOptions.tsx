import { usePermissions } from '../api/permissions'

// QueueOptions lists the queues that a namespace may be charged to, as the children of a select element. The empty
// value stands for the namespace's default queue, unless emptyLabel gives it another meaning.
export function QueueOptions({ namespace, emptyLabel }: { namespace: string; emptyLabel?: string | undefined }) {
  const { queues, defaultQueue, loaded } = usePermissions(namespace)
  const usable = !loaded || queues.includes(defaultQueue)
  return (
    <>
      <option value="" disabled={!usable}>{usable ? (emptyLabel ?? `Namespace default${defaultQueue && ` (${defaultQueue})`}`) : 'Choose a queue'}</option>
      {queues.map((name) => <option key={name}>{name}</option>)}
    </>
  )
}
