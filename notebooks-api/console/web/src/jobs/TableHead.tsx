import { type Sort, defaultSort } from './filter'
import type { Selection } from './selection'

interface Column {
  name: string
  className: string
  // sort is the order after the first click on the heading.
  sort?: Sort
}

// The class x hides a column on phones, and y hides it on all narrow screens.
const columns: Column[] = [
  { name: 'Job', className: '', sort: 'name' },
  { name: 'Namespace', className: 'x' },
  { name: 'Queue', className: 'x y' },
  { name: 'Kind', className: 'x y' },
  { name: 'User', className: 'x y', sort: 'user' },
  { name: 'CPUs', className: 'n x', sort: '-cpu' },
  { name: 'GPUs', className: 'n x', sort: '-gpu' },
  { name: 'Status', className: '', sort: defaultSort },
  { name: 'Submitted', className: 'n x y', sort: '-created' },
  { name: 'Start', className: 'n x', sort: '-started' },
  { name: 'Duration', className: 'n x', sort: '-duration' },
]

// columnCount includes the columns for the state mark and the checkbox.
export const columnCount = columns.length + 2

function reversed(sort: Sort): Sort {
  return (sort.startsWith('-') ? sort.slice(1) : `-${sort}`) as Sort
}

interface SortProps {
  sort: Sort
  onSort: (sort: Sort) => void
}

export function TableHead({ selection, ...sorting }: SortProps & { selection: Selection }) {
  const { candidates, jobs, set } = selection
  return (
    <thead>
      <tr>
        <th><span className="sr">State</span></th>
        {columns.map((column) => <Heading key={column.name} column={column} {...sorting} />)}
        <th className="pick">
          <span className="sr">Selection</span>
          {candidates.length > 0 && (
            <input type="checkbox" aria-label="Select all listed unfinished jobs" checked={jobs.length === candidates.length} onChange={(event) => set(candidates, event.target.checked)} />
          )}
        </th>
      </tr>
    </thead>
  )
}

function Heading({ column: { name, className, sort: first }, sort, onSort }: SortProps & { column: Column }) {
  if (!first) return <th className={className}>{name}</th>
  const active = sort === first || sort === reversed(first)
  const descending = sort.startsWith('-')
  return (
    <th className={className} {...(active && { 'aria-sort': descending ? 'descending' : 'ascending' })}>
      <button onClick={() => onSort(active ? reversed(sort) : first)}>{name}{active && <span aria-hidden="true">{descending ? ' ↓' : ' ↑'}</span>}</button>
    </th>
  )
}

// SortSelect replaces the column headings on phones.
export function SortSelect({ sort, onSort }: SortProps) {
  return (
    <select className="sort" aria-label="Sort by" value={sort} onChange={(event) => onSort(event.target.value as Sort)}>
      {columns.map(({ name, sort: first }) => first && <option key={name} value={sort === reversed(first) ? sort : first}>Sort: {name}</option>)}
    </select>
  )
}
