import { useWindowVirtualizer } from '@tanstack/react-virtual'
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'react'
import { useNavigate } from 'react-router'

import type { Job } from '../api/client'
import { isTyping } from '../ui/Find'
import { useNow } from '../format/time'
import type { Sort } from './filter'
import type { Group } from './groups'
import { JobRow } from './JobRow'
import type { Selection } from './selection'
import { TableHead, columnCount } from './TableHead'

type Row = { group: Group; job?: undefined } | { group: Group; job: Job }

interface Props {
  // A group without a title has no heading row.
  groups: Group[]
  sort: Sort
  selection: Selection
  onSort: (sort: Sort) => void
  onHold: (held: boolean) => void
}

// JobTable renders only the visible rows, so that scrolling stays fast with thousands of jobs.
export function JobTable({ groups, sort, selection, onSort, onHold }: Props) {
  const now = useNow()
  const rows = useMemo(() => groups.flatMap((group): Row[] => [...(group.title ? [{ group }] : []), ...group.jobs.map((job) => ({ group, job }))]), [groups])
  const table = useRef<HTMLTableElement>(null)
  const [top, setTop] = useState(0)
  useLayoutEffect(() => setTop((table.current?.offsetTop ?? 0) + 32), [])
  const virtualizer = useWindowVirtualizer({ count: rows.length, estimateSize: (i) => (rows[i]?.job ? 32 : 38), overscan: 20, scrollMargin: top })
  const selected = useKeys(rows, (i) => virtualizer.scrollToIndex(i, { align: 'auto' }))
  const visibleRows = virtualizer.getVirtualItems()
  const above = (visibleRows[0]?.start ?? top) - top
  const below = virtualizer.getTotalSize() - ((visibleRows.at(-1)?.end ?? top) - top)
  return (
    <table ref={table} className="rows jobs" aria-label="Jobs" aria-rowcount={rows.length + 1}>
      <TableHead sort={sort} onSort={onSort} selection={selection} />
      <tbody onPointerEnter={() => onHold(true)} onPointerLeave={() => onHold(false)}>
        {above > 0 && <tr className="gap" style={{ height: above }} aria-hidden="true"><td /></tr>}
        {visibleRows.map(({ index }) => {
          const row = rows[index]
          if (!row) return null
          if (!row.job) return <tr key={row.group.title} className="grp" data-index={index} ref={virtualizer.measureElement}><td colSpan={columnCount}>{row.group.title}</td></tr>
          return <JobRow key={row.job.id} job={row.job} now={now} current={row.job.id === selected} selection={selection} index={index} measure={virtualizer.measureElement} />
        })}
        {below > 0 && <tr className="gap" style={{ height: below }} aria-hidden="true"><td /></tr>}
      </tbody>
    </table>
  )
}

// useKeys handles keyboard navigation: j and k move the selection, and Enter opens the selected job.
function useKeys(rows: Row[], show: (index: number) => void): string | undefined {
  const [selected, choose] = useState<string>()
  const navigate = useNavigate()
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (isTyping(event.target) || event.ctrlKey || event.metaKey || document.querySelector('dialog[open]')) return
      const step = { j: 1, k: -1 }[event.key]
      const at = rows.findIndex((row) => row.job !== undefined && row.job.id === selected)
      if (step) {
        let next = at + step
        while (rows[next] && !rows[next]?.job) next += step
        const job = rows[next]?.job
        if (!job) return
        choose(job.id)
        show(next)
      } else if (event.key === 'Enter' && selected && event.target === document.body) {
        void navigate(`/jobs/${selected}`)
      }
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [rows, selected, navigate, show])
  return selected
}
