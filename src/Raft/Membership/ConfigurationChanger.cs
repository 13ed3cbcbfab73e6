// Parts of this file were translated from confchange.go and restore.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>Computes the configuration that results from a change, or an error. Its inputs are not modified.</summary>
internal sealed class ConfigurationChanger(Configuration configuration, ProgressMap progress, ulong lastIndex, Func<Inflights> newInflights)
{
    internal readonly record struct Outcome(Configuration Configuration, ProgressMap Progress, string? Error);

    public Outcome Change(ConfChange change)
    {
        if (change.LeavesJointConfiguration)
        {
            return LeaveJoint();
        }

        return change.EntersJointConfiguration ? EnterJoint(change.AutoLeave, change.Changes) : Simple(change.Changes);
    }

    /// <summary>Changes at most one voter, so that any old quorum and any new quorum share a member.</summary>
    public Outcome Simple(params IReadOnlyList<ConfChangeSingle> changes)
    {
        ConfigurationDraft draft = NewDraft();
        if (configuration.Voters.IsJoint)
        {
            return Fail("can't apply simple config change in joint config");
        }

        if (draft.Apply(changes) is { } error)
        {
            return Fail(error);
        }

        return configuration.Voters.Incoming.DifferenceCount(draft.Incoming) > 1
            ? Fail("more than one voter changed without entering joint config")
            : Finish(draft);
    }

    /// <summary>Enters a joint configuration: the current voters become the outgoing half, and the changes apply to the incoming half.</summary>
    public Outcome EnterJoint(bool autoLeave, params IReadOnlyList<ConfChangeSingle> changes)
    {
        if (configuration.Voters.IsJoint)
        {
            return Fail("config is already joint");
        }

        if (configuration.Voters.Incoming.Count == 0)
        {
            return Fail("can't make a zero-voter config joint");
        }

        ConfigurationDraft draft = NewDraft();
        draft.BeginJoint();
        if (draft.Apply(changes) is { } error)
        {
            return Fail(error);
        }

        draft.SetAutoLeave(autoLeave);
        return Finish(draft);
    }

    /// <summary>Leaves the joint configuration: from now on the incoming half decides alone.</summary>
    public Outcome LeaveJoint()
    {
        if (!configuration.Voters.IsJoint)
        {
            return Fail("can't leave a non-joint config");
        }

        ConfigurationDraft draft = NewDraft();
        draft.EndJoint();
        return Finish(draft);
    }

    private ConfigurationDraft NewDraft() => new(configuration, progress, lastIndex, newInflights);

    private Outcome Finish(ConfigurationDraft draft)
    {
        var result = draft.ToConfiguration();
        return ConfigurationInvariants.FindViolation(result, draft.Progress) is { } violation
            ? Fail(violation)
            : new Outcome(result, draft.Progress, null);
    }

    private Outcome Fail(string error) => new(configuration, progress, error);
}

/// <summary>A copy of the active configuration. Changes apply to the copy first, so that a rejected change has no effect.</summary>
internal sealed class ConfigurationDraft(Configuration configuration, ProgressMap progress, ulong lastIndex, Func<Inflights> newInflights)
{
    public IdSet Incoming { get; private set; } = configuration.Voters.Incoming;

    public IdSet Outgoing { get; private set; } = configuration.Voters.Outgoing;

    public IdSet Learners { get; private set; } = configuration.Learners;

    public IdSet LearnersNext { get; private set; } = configuration.LearnersNext;

    public bool AutoLeave { get; private set; } = configuration.AutoLeave;

    public ProgressMap Progress { get; } = progress.Copy();

    public Configuration ToConfiguration() => new(new JointQuorum(Incoming, Outgoing), Learners, LearnersNext, AutoLeave);

    /// <summary>Applies the steps to the incoming half. Returns an error message, or null.</summary>
    public string? Apply(IReadOnlyList<ConfChangeSingle> changes)
    {
        foreach (ConfChangeSingle change in changes)
        {
            // The state machine sets the id of a rejected change to 0.
            if (change.NodeId == 0)
            {
                continue;
            }

            switch (change.Type)
            {
                case ConfChangeType.AddNode:
                    MakeVoter(change.NodeId);
                    break;
                case ConfChangeType.AddLearnerNode:
                    MakeLearner(change.NodeId);
                    break;
                case ConfChangeType.RemoveNode:
                    Remove(change.NodeId);
                    break;
                case ConfChangeType.UpdateNode:
                    break;
                default:
                    return $"unexpected conf type {(int)change.Type}";
            }
        }

        return Incoming.Count == 0 ? "removed all voters" : null;
    }

    /// <summary>Copies the current voters to the outgoing half.</summary>
    public void BeginJoint() => Outgoing = Incoming;

    public void SetAutoLeave(bool autoLeave) => AutoLeave = autoLeave;

    /// <summary>Removes the outgoing half. Voters that were to become learners become learners now.</summary>
    public void EndJoint()
    {
        foreach (ulong id in LearnersNext.Span)
        {
            Learners = Learners.With(id);
            if (Progress.Find(id) is { } member)
            {
                member.IsLearner = true;
            }
        }

        LearnersNext = IdSet.Empty;
        foreach (ulong id in Outgoing.Span)
        {
            if (!Incoming.Contains(id) && !Learners.Contains(id))
            {
                Progress.Remove(id);
            }
        }

        Outgoing = IdSet.Empty;
        AutoLeave = false;
    }

    private void MakeVoter(ulong id)
    {
        if (Progress.Find(id) is not { } member)
        {
            Incoming = Incoming.With(id);
            AddProgress(id, isLearner: false);
            return;
        }

        member.IsLearner = false;
        Learners = Learners.Without(id);
        LearnersNext = LearnersNext.Without(id);
        Incoming = Incoming.With(id);
    }

    private void MakeLearner(ulong id)
    {
        if (Progress.Find(id) is not { } member)
        {
            Learners = Learners.With(id);
            AddProgress(id, isLearner: true);
            return;
        }

        if (member.IsLearner)
        {
            return;
        }

        Remove(id);
        Progress.Set(member);
        if (Outgoing.Contains(id))
        {
            LearnersNext = LearnersNext.With(id);
        }
        else
        {
            member.IsLearner = true;
            Learners = Learners.With(id);
        }
    }

    private void Remove(ulong id)
    {
        if (Progress.Find(id) is null)
        {
            return;
        }

        Incoming = Incoming.Without(id);
        Learners = Learners.Without(id);
        LearnersNext = LearnersNext.Without(id);

        // A member that still votes in the outgoing half must still receive the log.
        if (!Outgoing.Contains(id))
        {
            Progress.Remove(id);
        }
    }

    /// <summary>
    /// A new member counts as active. Otherwise the next quorum check could make the leader step down before the member has had time to answer.
    /// </summary>
    private void AddProgress(ulong id, bool isLearner) =>
        Progress.Set(new Progress(id, 0, Math.Max(lastIndex, 1), isLearner, newInflights()) { RecentActive = true });
}

/// <summary>
/// Rebuilds a configuration from its stored description with the steps of <see cref="ConfigurationChanger"/>, so that the same checks apply.
/// </summary>
internal static class ConfigurationRestore
{
    /// <exception cref="RaftInvariantException">No sequence of changes leads to this configuration.</exception>
    public static (Configuration Configuration, ProgressMap Progress) From(ConfState state, ulong lastIndex, Func<Inflights> newInflights)
    {
        var outcome = new ConfigurationChanger.Outcome(Configuration.Empty, new ProgressMap(), null);

        // For a joint configuration: first add the outgoing voters, then make all other changes in one joint step.
        foreach (ulong id in state.VotersOutgoing)
        {
            outcome = NewChanger(outcome).Simple([new(ConfChangeType.AddNode, id)]);
            ThrowIfFailed(outcome, state);
        }

        List<ConfChangeSingle> changes = IncomingChanges(state);
        if (state.VotersOutgoing.Count > 0)
        {
            outcome = NewChanger(outcome).EnterJoint(state.AutoLeave, changes);
            ThrowIfFailed(outcome, state);
        }
        else
        {
            foreach (ConfChangeSingle change in changes)
            {
                outcome = NewChanger(outcome).Simple([change]);
                ThrowIfFailed(outcome, state);
            }
        }

        if (!outcome.Configuration.Matches(state))
        {
            throw new RaftInvariantException($"the stored configuration is invalid: rebuilding it gives {outcome.Configuration}");
        }

        return (outcome.Configuration, outcome.Progress);

        ConfigurationChanger NewChanger(ConfigurationChanger.Outcome from) => new(from.Configuration, from.Progress, lastIndex, newInflights);
    }

    private static List<ConfChangeSingle> IncomingChanges(ConfState state)
    {
        var changes = new List<ConfChangeSingle>();
        Add(ConfChangeType.RemoveNode, state.VotersOutgoing);
        Add(ConfChangeType.AddNode, state.Voters);
        Add(ConfChangeType.AddLearnerNode, state.Learners);
        Add(ConfChangeType.AddLearnerNode, state.LearnersNext);
        return changes;

        void Add(ConfChangeType type, IReadOnlyList<ulong> ids)
        {
            foreach (ulong id in ids)
            {
                changes.Add(new ConfChangeSingle(type, id));
            }
        }
    }

    private static void ThrowIfFailed(ConfigurationChanger.Outcome outcome, ConfState state)
    {
        if (outcome.Error is not null)
        {
            throw new RaftInvariantException(
                $"the stored configuration (voters {string.Join(' ', state.Voters)}, learners {string.Join(' ', state.Learners)}) cannot be restored: {outcome.Error}");
        }
    }
}

/// <summary>
/// Activates configurations. A leader then commits the entries that the new quorum has stored and probes new members, or steps down if it was removed.
/// </summary>
internal sealed class ConfigurationApplier(RaftCore core)
{
    /// <summary>Activates a stored configuration, at start or from a snapshot.</summary>
    public void Restore(ConfState state)
    {
        (Configuration? configuration, ProgressMap? progress) = ConfigurationRestore.From(state, core.Log.LastIndex, core.Tracker.NewInflights);
        core.Tracker.SetConfiguration(configuration, progress);
    }

    /// <summary>Returns the configuration after a change, without activating it.</summary>
    public ConfigurationChanger.Outcome ComputeChange(ConfChange change) =>
        new ConfigurationChanger(core.Tracker.Configuration, core.Tracker.Progress, core.Log.LastIndex, core.Tracker.NewInflights).Change(change);

    public ConfState Apply(ConfChange change)
    {
        ConfigurationChanger.Outcome outcome = ComputeChange(change);
        if (outcome.Error is { } error)
        {
            throw new RaftInvariantException($"a committed configuration change cannot be applied to {core.Tracker.Configuration}: {error}");
        }

        core.Tracker.SetConfiguration(outcome.Configuration, outcome.Progress);
        if (core.Role is LeaderRole leader)
        {
            if (core.Tracker.Progress.Find(core.Id) is { IsLearner: false })
            {
                leader.OnConfigurationChanged();
            }
            else if (core.Config.StepDownOnRemoval)
            {
                core.BecomeFollower(core.Term, RaftCore.None, RaftTraceReason.Removed);
            }
        }

        return outcome.Configuration.ToConfState();
    }
}
