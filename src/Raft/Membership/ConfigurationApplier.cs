// Parts of this file were translated from raft.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>
/// Activates configurations. A leader then commits the entries that the new quorum has stored and probes new members,
/// or steps down if it is no longer a voter.
/// </summary>
internal sealed class ConfigurationApplier(RaftCore core)
{
    /// <summary>Activates a stored configuration, at start or from a snapshot.</summary>
    public void Restore(ConfState state) => core.Tracker.SetConfiguration(Configuration.From(state), core.Log.LastIndex);

    public ConfState Apply(ConfChange change)
    {
        Configuration next = core.Tracker.Configuration.After(change);
        if (next.Voters.Count == 0)
        {
            throw new RaftInvariantException($"a committed change leaves no voter of {core.Tracker.Configuration}");
        }

        core.Tracker.SetConfiguration(next, core.Log.LastIndex);
        if (core.Role is LeaderRole leader)
        {
            if (next.Voters.Contains(core.Id))
            {
                leader.OnConfigurationChanged();
            }
            else
            {
                core.BecomeFollower(core.Term, RaftCore.None, RaftTraceReason.Removed);
            }
        }

        return next.ToConfState();
    }
}
