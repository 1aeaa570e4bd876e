// The API's errors are written for all clients. These functions only reword them for display; no decision depends on them.

// titleForPeople replaces Kubernetes' wording for a missing permission.
export function titleForPeople(title: string): string {
  const refusal = /User ".*" cannot (\w+) resource "([^"]+)".*?(?: in the namespace "([^"]+)")?(?::.*)?$/s.exec(title)
  if (!refusal) return title
  const [, verb = '', resource = '', namespace] = refusal
  return `you do not have permission to ${verb === 'patch' ? 'change' : verb} ${resource}${namespace ? ` in namespace ${namespace}` : ''}`
}

// forPrograms matches advice about routes, headers and query parameters.
const forPrograms = /\b(GET|POST|PUT|PATCH|DELETE) [/…]|\/docs\b|\bheader\b|\?\w+=/

// detailForPeople removes the sentences that a user of the console cannot act on.
export function detailForPeople(detail: string): string {
  return detail.split(/(?<=\.)\s+/).filter((part) => !forPrograms.test(part)).join(' ')
}
