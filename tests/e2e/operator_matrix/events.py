"""The events by name. A row checks a healthy validator before and after its event."""
from . import outages, store_faults, tasks


def by_name(*events):
    return {it.__name__.replace("_", "-"): it for it in events}


# Each is combined with every value of the other factors.
PAIRED = by_name(
    store_faults.old_store,
    store_faults.hung_anchor,
    store_faults.read_only_anchor,
    store_faults.refused_writes,
    store_faults.unrouted_store,
    store_faults.damaged_checkpoint,
    store_faults.damaged_book,
    store_faults.emptied_publication,
    store_faults.refused_publication,
    outages.flapping_lease,
    outages.frozen_signer,
    outages.retired_key,
    outages.lost_quorum,
    outages.kill,
    tasks.recover,
    tasks.catch_up,
    tasks.publish,
    tasks.restart,
    tasks.idle,
)
EVENTS = PAIRED | by_name(
    store_faults.archived_tables,
    store_faults.hung_publication,
    store_faults.lost_anchor,
    store_faults.never_published,
    store_faults.refused_deletions,
    store_faults.untested_store,
    outages.dead_signer,
    outages.failover,
    outages.lease_settles,
    outages.retired_offline,
    outages.vanish,
    tasks.no_approver,
)
