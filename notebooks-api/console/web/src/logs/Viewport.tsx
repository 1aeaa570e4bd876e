import { Component, type KeyboardEvent, type ReactNode, createRef } from 'react'

import type { Feed, View } from './feed'
import { copyLines } from './LogLine'

// preload is the distance from an edge at which the next page is requested, in pixels.
const preload = 8000

// slack is the distance from the bottom that still counts as the bottom.
const slack = 4

interface Props {
  feed: Feed
  view: View
  children: ReactNode
}

// Anchor is the first visible line, and its distance from the top of the viewport.
type Anchor = { line: HTMLElement; offset: number } | null

// Viewport scrolls through the lines of a feed. All loaded lines are in the document, so that they can be selected. When
// pages are added or dropped, the visible lines stay in place. It is a class, because no hook runs just before a DOM update.
export class Viewport extends Component<Props> {
  private box = createRef<HTMLDivElement>()
  // top is the last known scroll position. Only a difference from it counts as scrolling by the user.
  private top = 0
  private upward = false

  getSnapshotBeforeUpdate(): Anchor {
    const box = this.box.current
    if (!box) return null
    const line = [...box.querySelectorAll<HTMLElement>('.log-line')].find(({ offsetTop }) => offsetTop >= box.scrollTop)
    this.noticeScrolling(box) // The event for the user's last movement may not have arrived yet.
    return line ? { line, offset: line.offsetTop - box.scrollTop } : null
  }

  componentDidUpdate({ view: previous }: Props, _: unknown, anchor: Anchor) {
    const box = this.box.current
    const { view } = this.props
    if (!box) return
    let top = anchor?.line.isConnected ? anchor.line.offsetTop - anchor.offset : box.scrollTop
    if (view.jump !== previous.jump) {
      this.upward = false
      top = view.jump?.to === 'start' ? 0 : box.scrollHeight
    } else if (view.pinned && !previous.pinned) {
      this.upward = false
      top = box.scrollHeight
    } else if (view.pinned && !this.upward) top = box.scrollHeight
    if (Math.abs(top - box.scrollTop) >= 1) box.scrollTop = top // An assignment would interrupt smooth scrolling.
    this.top = box.scrollTop
    if (!view.pinned || this.upward) this.load(box)
  }

  // noticeScrolling reports whether the user has scrolled.
  private noticeScrolling(box: HTMLElement): boolean {
    const moved = box.scrollTop - this.top
    this.top = box.scrollTop
    // A larger window also moves the position up, but leaves it at the bottom.
    if (moved !== 0) this.upward = moved < 0 && distanceToBottom(box) > slack
    return moved !== 0
  }

  private onScroll = () => {
    const box = this.box.current
    const { feed, view } = this.props
    if (!box || !this.noticeScrolling(box)) return
    if (!view.after && distanceToBottom(box) <= slack) feed.pin(true)
    this.load(box)
  }

  // load requests the next page in the direction of scrolling.
  private load(box: HTMLElement) {
    const { feed } = this.props
    if (this.upward) feed.pin(false)
    if (this.upward && box.scrollTop < preload) feed.loadEarlier()
    if (!this.upward && distanceToBottom(box) < preload) feed.loadLater()
  }

  private onKeyDown = (event: KeyboardEvent) => {
    if (event.shiftKey || (event.key !== 'Home' && event.key !== 'End')) return
    event.preventDefault()
    this.props.feed.jump(event.key === 'Home' ? 'start' : 'end')
  }

  render() {
    return (
      <div className="log-lines" ref={this.box} tabIndex={0} role="region" aria-label="Log lines"
        onScroll={this.onScroll} onKeyDown={this.onKeyDown} onCopy={copyLines}>
        {this.props.children}
      </div>
    )
  }
}

const distanceToBottom = (box: HTMLElement) => box.scrollHeight - box.scrollTop - box.clientHeight
