using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>The next step for members that do not answer. It follows from what is known of their processes: one that runs is never told to start.</summary>
internal sealed class MissingMemberSteps
{
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(2);

    /// <summary>A member can end at damage before it has told another member.</summary>
    private const string IfDamaged = "If the log of a stopped member ends with damaged data, take the steps that it has.";

    private readonly ClusterView _view;
    private readonly List<string> _stepsForRunning = [];
    private readonly List<MemberView> _silent = [];

    public MissingMemberSteps(ClusterView view, IEnumerable<MemberView> missing)
    {
        _view = view;
        foreach (MemberView member in missing)
        {
            if (StepForRunning(view, member) is { } step)
            {
                _stepsForRunning.Add(step);
            }
            else
            {
                _silent.Add(member);
            }
        }
    }

    /// <summary>The members whose process was not seen to run.</summary>
    public ulong[] IdsToStart => [.. _silent.Select(member => member.MemberId)];

    public bool HasRunningMembers => _stepsForRunning.Count > 0;

    private bool AreAllPortsClosed => _silent.TrueForAll(member => OwnLinkTo(_view, member) is { IsPortClosed: true });

    /// <summary>The step if a single member is missing.</summary>
    public string ForOne()
    {
        if (_stepsForRunning is [{ } step])
        {
            return step;
        }

        // With --join, a damaged member must start to be replaced.
        if (_silent is [{ Storage.Damage.Length: > 0, ClusterSize: 0 } damaged])
        {
            return $"{damaged.NameOrId()} has reported damaged data, which a start does not mend. The finding about that has the steps.";
        }

        string start = AreAllPortsClosed
            ? $"{IfDamaged} Otherwise start the member again with its data. Nothing listens at its peer URL, or a firewall rejects this node."
            : $"Check whether it runs. If it does, repair the network between it and this node. {IfDamaged} Otherwise start it with its data.";
        string replacement = _view.FindServing()?.ClusterSize > 0
            ? "start it with an empty data directory, and --join replaces it"
            : "follow 'Replace a member' in docs/cluster.md";
        return $"{start} If its disk is lost: {replacement}.";
    }

    /// <summary>The last resort is left out while a missing member runs, because a forced start beside it could split the data.</summary>
    public string ForQuorum()
    {
        string running = string.Join(' ', _stepsForRunning);
        if (_silent.Count == 0)
        {
            return running;
        }

        string names = ClusterFindings.NamesOf(_silent);
        string start = AreAllPortsClosed
            ? $"Start {names}: nothing listens there, or a firewall rejects this node."
            : $"Check on {names}: start what is stopped, and repair the network to what runs.";
        return HasRunningMembers
            ? $"{running} {start} {IfDamaged}"
            : $"{start} {IfDamaged} Other members may still work without this node. Only if they are lost for good: {RecoverySteps.Doctor} "
                + "finds the newest data, and prints the start with --force-new-cluster or the restore.";
    }

    /// <returns>Null unless a process of the member was seen to run.</returns>
    private static string? StepForRunning(ClusterView view, MemberView missing)
    {
        string name = missing.NameOrId();
        if (view.FindServing()?.Waiting.Any(process => process.IsDamaged && process.ReplacesMemberId == missing.MemberId) == true)
        {
            return $"The process of {name} runs, but waits because its data is damaged. The finding about that says what follows.";
        }

        if (OwnLinkTo(view, missing) is { Rejection: { Length: > 0 } rejection })
        {
            return $"A process answers at the peer URL of {name}, but there is no connection: {rejection.TrimEnd('.')}. Its log may say more.";
        }

        if (view.FindServing() is { } serving && IsInContact(serving, missing))
        {
            // A process that has only just stopped answering sends no pings either. One that has only just connected was not asked yet.
            LinkView link = OwnLinkTo(view, missing)!;
            bool doPingsPass = link.LastHeard - missing.ObservedAt > MaxSilence && link.LastHeard - link.Since > MaxSilence;
            return $"{name} runs and is connected to this node, but does not report its state. Check its disk, its processor and its log."
                + (doPingsPass ? " Its small messages arrive, and a report is larger, so check the MTU of the network too." : "");
        }

        return view.Members.FirstOrDefault(other => other.MemberId != view.ServingMemberId && IsInContact(other, missing)) is { } witness
            ? $"{name} runs, since {witness.NameOrId()} reaches it. Repair the network between {name} and this node."
            : null;
    }

    private static bool IsInContact(MemberView member, MemberView other) =>
        member.Reachable && LinkOf(member, other) is { IsConnected: true, LastHeard: { } heardAt } && member.ObservedAt - heardAt < MaxSilence;

    private static LinkView? OwnLinkTo(ClusterView view, MemberView other) => view.FindServing() is { } serving ? LinkOf(serving, other) : null;

    private static LinkView? LinkOf(MemberView member, MemberView other) => member.Links.FirstOrDefault(link => link.MemberId == other.MemberId);
}
