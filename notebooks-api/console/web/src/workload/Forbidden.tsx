import { list } from '../format/text'

// Forbidden names the resources that are missing from a tab because the user may not list them.
export function Forbidden({ resources }: { resources: string[] | null | undefined }) {
  if (!resources?.length) return null
  return <p className="q remark">You do not have permission to list {list(resources)} in this namespace, so this tab may be incomplete.</p>
}
