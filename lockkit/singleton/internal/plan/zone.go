package plan

import (
	"cmp"
	"time"

	"github.com/solotick/solotick/internal/base/firstrun"
	"github.com/solotick/solotick/internal/runner/wire"
)

// This file passes the calendar of each handler from one tick to the next, which checks it for a new time zone or unit.

// done returns the field Done of [firstrun.Facts].
func (p Plan) done() time.Time {
	if p.Kind == Rerun {
		return p.NewestDone()
	}
	return p.Since
}

// previousZones returns no calendars after a skip, or after a tick that recorded none.
func (p Plan) previousZones() wire.Zones { return wire.ReadZone(p.ItemOfJob()).Of(p.done()) }

// previousZone returns the field Zone of [firstrun.Facts].
func (p Plan) previousZone() firstrun.Zone {
	if p.IsFinal() {
		return p.previousZones().Final
	}
	return p.previousZones().Main
}

// ZonesWith returns the run's calendars after its handler has used one.
func (p Plan) ZonesWith(zone firstrun.Zone) wire.Zones {
	if p.IsFinal() {
		p.Zones.Final = zone
	} else {
		p.Zones.Main = zone
	}
	return p.Zones
}

// storeZones makes a write store the calendars that the run has recorded. A rerun records only a calendar that has
// changed, so it keeps the other.
func (p Plan) storeZones(add *wire.Addition) {
	zones := p.Zones
	if zones == (wire.Zones{}) {
		return
	}

	if p.Kind == Rerun {
		old := p.previousZones()
		zones.Main = cmp.Or(zones.Main, old.Main)
		zones.Final = cmp.Or(zones.Final, old.Final)
	}
	add.Put(wire.AttrZone, wire.TickZone{Tick: p.NewestDone(), Zones: zones}.Value())
}
