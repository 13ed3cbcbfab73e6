// Parts of this file were translated from confchange.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

using System.Text;

namespace WebEtcd.Raft;

/// <summary>
/// The members and their roles. Invariant: learners and voters never overlap. A voter that becomes a learner while it still votes in the outgoing half is in
/// <see cref="LearnersNext"/> until the joint configuration is left.
/// </summary>
internal sealed record Configuration(JointQuorum Voters, IdSet Learners, IdSet LearnersNext, bool AutoLeave)
{
    public static readonly Configuration Empty = new(new JointQuorum(IdSet.Empty, IdSet.Empty), IdSet.Empty, IdSet.Empty, false);

    public ConfState ToConfState() => new()
    {
        Voters = Voters.Incoming.List,
        VotersOutgoing = Voters.Outgoing.List,
        Learners = Learners.List,
        LearnersNext = LearnersNext.List,
        AutoLeave = AutoLeave,
    };

    public bool Matches(ConfState state) =>
        Voters.Incoming.SetEquals(SetOf(state.Voters))
        && Voters.Outgoing.SetEquals(SetOf(state.VotersOutgoing))
        && Learners.SetEquals(SetOf(state.Learners))
        && LearnersNext.SetEquals(SetOf(state.LearnersNext))
        && AutoLeave == state.AutoLeave;

    public override string ToString()
    {
        StringBuilder text = new StringBuilder("voters=").Append(Voters.ToString());
        if (Learners.Count > 0)
        {
            text.Append(" learners=").Append(Learners);
        }

        if (LearnersNext.Count > 0)
        {
            text.Append(" learners_next=").Append(LearnersNext);
        }

        return text.Append(AutoLeave ? " autoleave" : string.Empty).ToString();
    }

    private static IdSet SetOf(IReadOnlyList<ulong> ids)
    {
        IdSet set = IdSet.Empty;
        foreach (ulong id in ids)
        {
            set = set.With(id);
        }

        return set;
    }
}

/// <summary>Checks the invariants of a configuration and of the progress of its members.</summary>
internal static class ConfigurationInvariants
{
    /// <summary>Describes the first violated invariant, or returns null.</summary>
    public static string? FindViolation(Configuration configuration, ProgressMap progress) =>
        MissingProgressViolation(configuration, progress)
        ?? LearnersNextViolation(configuration, progress)
        ?? LearnersViolation(configuration, progress)
        ?? NonJointViolation(configuration);

    private static string? MissingProgressViolation(Configuration configuration, ProgressMap progress)
    {
        IdSet members = configuration.Voters.Ids.Union(configuration.Learners).Union(configuration.LearnersNext);
        foreach (ulong id in members.Span)
        {
            if (progress.Find(id) is null)
            {
                return $"no progress for {id}";
            }
        }

        return null;
    }

    private static string? LearnersNextViolation(Configuration configuration, ProgressMap progress)
    {
        foreach (ulong id in configuration.LearnersNext.Span)
        {
            if (!configuration.Voters.Outgoing.Contains(id))
            {
                return $"{id} is in LearnersNext, but not Voters[1]";
            }

            if (progress.Find(id)!.IsLearner)
            {
                return $"{id} is in LearnersNext, but is already marked as learner";
            }
        }

        return null;
    }

    private static string? LearnersViolation(Configuration configuration, ProgressMap progress)
    {
        foreach (ulong id in configuration.Learners.Span)
        {
            if (configuration.Voters.Outgoing.Contains(id))
            {
                return $"{id} is in Learners and Voters[1]";
            }

            if (configuration.Voters.Incoming.Contains(id))
            {
                return $"{id} is in Learners and Voters[0]";
            }

            if (!progress.Find(id)!.IsLearner)
            {
                return $"{id} is in Learners, but is not marked as learner";
            }
        }

        return null;
    }

    private static string? NonJointViolation(Configuration configuration)
    {
        if (configuration.Voters.IsJoint)
        {
            return null;
        }

        if (configuration.LearnersNext.Count > 0)
        {
            return "cfg.LearnersNext must be nil when not joint";
        }

        return configuration.AutoLeave ? "AutoLeave must be false when not joint" : null;
    }
}
