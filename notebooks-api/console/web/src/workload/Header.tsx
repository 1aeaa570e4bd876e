import type { ReactNode } from 'react'
import { Link } from 'react-router'

import { kindName } from '../format/text'
import { shortUserName } from '../format/time'
import { Cell, type Mark } from '../ui/Cell'
import type { Workload } from './workload'

interface HeaderProps {
  workload: Workload
  mark: Mark
  state: string
  queue?: string | undefined
  user?: string | undefined
  // children are the actions, in a <span className="end">.
  children?: ReactNode
}

// Header is the first line of a workload's page. It also sets the title of the browser tab.
export function Header({ workload: { name, kind, namespace }, mark, state, queue, user, children }: HeaderProps) {
  return (
    <div className="crumb">
      <title>{`${name} · Muster`}</title>
      <b>{name}</b>
      <span><Cell mark={mark} /> {state}</span>
      <span>
        {kindName(kind)} in {namespace}
        {queue && <>, queue <Link className="link" to={`/jobs?queue=${encodeURIComponent(queue)}`}>{queue}</Link></>}
      </span>
      {user && <span>by {shortUserName(user)}</span>}
      {children}
    </div>
  )
}

// Summary is a workload's status in one sentence, and the time at which that status is expected to change.
export interface Summary {
  sentence: string
  detail?: string
  time?: { at: string; caption: string; detail?: string; mark?: 'error' }
}

export function Headline({ summary: { sentence, detail, time } }: { summary: Summary }) {
  return (
    <div className="hero">
      <div role="status">
        <h1 className="headline">{sentence}</h1>
        {detail && <p className="subhead">{detail}</p>}
      </div>
      {time && (
        <p className="when">
          <b className={time.mark ?? ''}>{time.at}</b>
          <span>{time.caption}</span>
          {time.detail && <span className="q">{time.detail}</span>}
        </p>
      )}
    </div>
  )
}
