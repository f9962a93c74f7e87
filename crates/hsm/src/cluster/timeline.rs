//! Tracks when a node was down or read-only, which determines the keys that it missed.

use crate::cluster::settings::Node;
use crate::types::Milliseconds;

/// A period during which a node is down or read-only.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Period {
    from: Milliseconds,
    /// The exclusive end time, or `None` if the period is open-ended.
    until: Option<Milliseconds>,
}

impl Period {
    /// The outage that a node's settings call for, if any. Their delays count from `now`.
    fn outage_of(node: &Node, now: Milliseconds) -> Option<Self> {
        let from = if !node.up {
            now
        } else if let Some(delay) = node.down_after {
            now.saturating_add(delay)
        } else if node.up_after.is_some() {
            // A node that is only scheduled to recover is down until then.
            now
        } else {
            return None;
        };
        let until = node.up_after.map(|delay| now.saturating_add(delay));
        Some(Self { from, until })
    }

    fn covers(&self, time: Milliseconds) -> bool {
        self.from <= time && self.until.is_none_or(|until| time < until)
    }
}

/// A list of periods in chronological order. The last one may be ongoing or in the future.
/// `Timeline` has one list for a node's outages and one for its read-only periods.
#[derive(Clone, Debug, Default)]
struct Periods(Vec<Period>);

impl Periods {
    fn cover(&self, time: Milliseconds) -> bool {
        self.0.iter().any(|period| period.covers(time))
    }

    /// Replaces the schedule from `now` on with `new_period`, and keeps the past periods.
    ///
    /// If a period is in progress and `new_period` also covers `now`, that period continues until
    /// `new_period` ends. Otherwise, it ends at `now`.
    fn apply(&mut self, new_period: Option<Period>, now: Milliseconds) {
        self.0.retain(|period| period.from <= now);

        if let Some(current) = self.0.last_mut()
            && current.covers(now)
        {
            if let Some(new_period) = new_period
                && new_period.covers(now)
            {
                current.until = new_period.until;
                return;
            }
            current.until = Some(now);
        }

        if let Some(new_period) = new_period {
            self.0.push(new_period);
        }
    }
}

/// A node's past and scheduled periods of being down or read-only. The history starts when this
/// process opens the cluster, or when its run starts.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timeline {
    down: Periods,
    read_only: Periods,
    /// If set, the node has every key that was created by this time.
    complete_at: Option<Milliseconds>,
}

impl Timeline {
    /// Creates the outage history of a node, starting at `now` with the given settings.
    pub fn new(node: &Node, now: Milliseconds) -> Self {
        let mut timeline = Self::default();
        timeline.apply(node, now);
        timeline
    }

    /// Like [`Timeline::new`], for a node that has every key that exists at `start`.
    pub fn complete_at(node: &Node, start: Milliseconds) -> Self {
        Self { complete_at: Some(start), ..Self::new(node, start) }
    }

    /// Applies new node settings from `now` on.
    pub fn apply(&mut self, node: &Node, now: Milliseconds) {
        self.down.apply(Period::outage_of(node, now), now);

        let read_only = if node.read_only { Some(Period { from: now, until: None }) } else { None };
        self.read_only.apply(read_only, now);
    }

    /// Whether the node is up at `now`.
    pub fn is_up(&self, now: Milliseconds) -> bool {
        !self.down.cover(now)
    }

    /// Whether the node rejects writes at `now`.
    pub fn is_read_only(&self, now: Milliseconds) -> bool {
        self.read_only.cover(now)
    }

    /// Returns true if there are no down or read-only periods, whether past, current or scheduled.
    pub fn is_empty(&self) -> bool {
        self.down.0.is_empty() && self.read_only.0.is_empty()
    }

    /// Returns true if a key that another node created at time `created` has reached this node by
    /// `now`.
    ///
    /// Synchronization takes `delay`. If this node is down or read-only during that time, the delay
    /// starts over when it recovers.
    pub fn has_received(
        &self,
        created: Milliseconds,
        delay: Milliseconds,
        now: Milliseconds,
    ) -> bool {
        // A creation time in the future can come from a process with a different clock. Treat such
        // a key as already synchronized.
        if now < created {
            return true;
        }
        if self.complete_at.is_some_and(|complete_at| created <= complete_at) {
            return true;
        }

        self.arrival(created, delay).is_some_and(|arrival| arrival <= now)
    }

    /// Returns when a key that another node created at `created` reaches this node, or `None` if an
    /// open-ended down or read-only period prevents that. Synchronization takes `delay`.
    fn arrival(&self, created: Milliseconds, delay: Milliseconds) -> Option<Milliseconds> {
        let mut periods = [self.down.0.as_slice(), &self.read_only.0].concat();
        periods.sort_by_key(|period| period.from);

        let mut arrival = created.saturating_add(delay);
        for period in periods {
            let starts_after_arrival = period.from > arrival;
            let ends_before_creation = period.until.is_some_and(|until| until <= created);
            if starts_after_arrival || ends_before_creation {
                continue;
            }

            // The period interrupts the synchronization, which starts over when it ends.
            let recovery = period.until?;
            arrival = arrival.max(recovery.saturating_add(delay));
        }
        Some(arrival)
    }

    /// Returns the latest time after `now` at which a down or read-only period starts or ends, if
    /// any.
    pub fn last_change(&self, now: Milliseconds) -> Option<Milliseconds> {
        let periods = self.down.0.iter().chain(&self.read_only.0);
        let times = periods.flat_map(|period| [Some(period.from), period.until]).flatten();
        times.filter(|time| *time > now).max()
    }

    /// Whether the node has gone down since `created`, which ends its sessions.
    pub fn went_down_since(&self, created: Milliseconds, now: Milliseconds) -> bool {
        self.down.0.iter().any(|period| created < period.from && period.from <= now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(change: impl Fn(&mut Node)) -> Node {
        let mut node = Node::new(1);
        change(&mut node);
        node
    }

    fn down() -> Node {
        node(|node| node.up = false)
    }

    fn timeline(steps: &[(Milliseconds, Node)]) -> Timeline {
        let mut timeline = Timeline::default();
        for (now, node) in steps {
            timeline.apply(node, *now);
        }
        timeline
    }

    /// The keys arrive once the synchronization delay has passed, counting from the recovery.
    #[test]
    fn node_receives_the_keys_it_missed_after_it_comes_back_up() {
        let history = timeline(&[(100, down()), (200, Node::new(1))]);
        assert!(history.is_up(99) && !history.is_up(100) && history.is_up(200));
        let arrival = |created| history.arrival(created, 10);
        assert_eq!(arrival(50), Some(60));
        // The node is down from 100 ms to 200 ms, and synchronization takes 10 ms. Keys created at
        // 95 ms and 150 ms would be due during the outage, so they arrive at 210 ms.
        assert_eq!(arrival(95), Some(210));
        assert_eq!(arrival(150), Some(210));
        assert_eq!(arrival(200), Some(210));
        assert_eq!(arrival(300), Some(310));
        assert!(!history.has_received(150, 10, 209) && history.has_received(150, 10, 210));
        assert!(history.has_received(900, 10, 210), "a key from the future");
    }

    #[test]
    fn new_keys_are_not_copied_to_a_node_while_it_is_read_only() {
        let mut history = timeline(&[(100, node(|node| node.read_only = true))]);
        assert!(history.is_up(150) && history.is_read_only(150));
        assert!(history.has_received(99, 0, 150) && !history.has_received(100, 0, 150));
        history.apply(&Node::new(1), 200);
        assert!(!history.is_read_only(200) && history.has_received(100, 0, 200));
        assert!(!history.went_down_since(0, 300));
    }

    #[test]
    fn key_is_not_synced_until_node_is_both_up_and_writable() {
        let both = node(|node| (node.up, node.read_only) = (false, true));
        let refusing = node(|node| node.read_only = true);
        let mut history = timeline(&[(100, both), (200, refusing)]);
        assert_eq!(history.arrival(150, 0), None);
        history.apply(&Node::new(1), 300);
        assert_eq!(history.arrival(150, 0), Some(300));
    }

    #[test]
    fn scheduled_outage_starts_and_ends_on_time() {
        let schedule = node(|node| (node.down_after, node.up_after) = (Some(10), Some(30)));
        let history = timeline(&[(100, schedule)]);
        assert!(history.is_up(109) && !history.is_up(110) && !history.is_up(129));
        assert!(history.is_up(130));
        let last_changes = [99, 129, 130].map(|now| history.last_change(now));
        assert_eq!(last_changes, [Some(130), Some(130), None]);
        assert!(!history.went_down_since(100, 109) && history.went_down_since(100, 110));
        assert!(!history.went_down_since(110, 200));
        let returning = timeline(&[(100, node(|node| node.up_after = Some(30)))]);
        assert!(!returning.is_up(100) && returning.is_up(130));
    }

    #[test]
    fn changing_the_settings_of_a_node_replaces_its_scheduled_outages() {
        let later = node(|node| node.down_after = Some(50));
        let history = timeline(&[(100, later), (120, Node::new(1))]);
        assert!(history.is_up(150) && history.is_empty());
        let early_return = node(|node| (node.up, node.up_after) = (false, Some(5)));
        let history = timeline(&[(100, down()), (120, early_return)]);
        assert!(!history.is_up(124) && history.is_up(125));
        assert_eq!(history.arrival(110, 0), Some(125));
    }
}
