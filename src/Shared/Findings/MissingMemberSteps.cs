using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>The next step for members that do not answer. It follows from what is known of their processes: one that runs is never told to start.</summary>
internal sealed class MissingMemberSteps
{
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(2);

    /// <summary>A member can end at damage before it has told another member.</summary>
    private const string IfDamaged = "If the last log lines of a stopped member report damaged data, follow the steps in that log.";

    private readonly ClusterView _view;
    private readonly List<Step> _stepsForRunning = [];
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

    private bool AreAllPortsClosed => _silent.TrueForAll(IsPortClosed);

    public static LinkView? OwnLinkTo(ClusterView view, MemberView other) => view.FindServing() is { } serving ? LinkOf(serving, other) : null;

    /// <summary>The one action to begin with. Only a member whose port is closed, and whose data may be intact, is told to start.</summary>
    public string First()
    {
        if (_stepsForRunning is [{ } step, ..])
        {
            return step.First;
        }

        MemberView[] startable = [.. _silent.Where(member => !NeedsRepair(member))];
        MemberView[] stopped = [.. startable.Where(IsPortClosed)];
        return stopped.Length > 0 ? $"Start {Enumerate(stopped)}."
            : startable.Length > 0 ? $"Check whether {Enumerate(startable)} {(startable.Length == 1 ? "is" : "are")} running."
            : SeeDamage(Enumerate(_silent));
    }

    /// <summary>The step if a single member is missing.</summary>
    public string ForOne()
    {
        if (_stepsForRunning is [{ } step])
        {
            return step.Whole;
        }

        if (_silent is [{ } damaged] && NeedsRepair(damaged))
        {
            return $"{damaged.NameOrId()} has reported damaged data, which a restart does not repair. "
                + "Follow the steps in the finding about that damage.";
        }

        if (_silent is [{ } added] && RecoverySteps.OfUnstarted(_view, added, []).FirstOrDefault() is { } first)
        {
            return "This member was added, and has never connected. Remove it, or start it with "
                + $"`{first.Command}`. Replace NAME with its name, and the dots with the usual flags of the other members.";
        }

        string start = AreAllPortsClosed
            ? $"{IfDamaged} Otherwise start the member again with its data. Nothing listens at its peer URL, or a firewall rejects this node."
            : "Check whether the member is running. If it is, repair the network between it and this node. "
                + $"{IfDamaged} Otherwise start it with its data.";
        string replacement = _view.FindServing()?.ClusterSize > 0
            ? "start it with an empty data directory, and --join replaces it"
            : "follow 'Replace a member' in docs/cluster.md";
        return $"{start} If its disk is lost: {replacement}.";
    }

    /// <summary>The last resort is left out while a missing member runs, because a forced start beside it could split the data.</summary>
    public string ForQuorum()
    {
        string running = string.Join(' ', _stepsForRunning.Select(step => step.Whole));
        if (_silent.Count == 0)
        {
            return running;
        }

        string names = ClusterFindings.NamesOf(_silent);
        string start = AreAllPortsClosed
            ? $"Start {names}: nothing listens at the peer URLs, or a firewall rejects this node."
            : $"Check {names}: start any member that is stopped, and repair the network to any that is running.";
        return HasRunningMembers
            ? $"{running} {start} {IfDamaged}"
            : $"{start} {IfDamaged} The other members may still be serving without this node. "
                + $"Only if they are permanently lost, run {RecoverySteps.Doctor}. "
                + "It finds the newest data, and prints the steps for a start with --force-new-cluster or for a restore.";
    }

    private bool IsPortClosed(MemberView member) => OwnLinkTo(_view, member) is { IsPortClosed: true };

    /// <summary>With --join, a damaged member must start to be replaced.</summary>
    private static bool NeedsRepair(MemberView member) => member is { Storage.Damage.Length: > 0, ClusterSize: 0 };

    private static string SeeDamage(string names) => $"Follow the steps in the finding about the damaged data of {names}.";

    private static string Enumerate(IReadOnlyList<MemberView> members) =>
        members.Count > 1 ? $"{ClusterFindings.NamesOf(members.SkipLast(1))} and {members[^1].NameOrId()}" : ClusterFindings.NamesOf(members);

    /// <returns>Null unless a process of the member was seen to run.</returns>
    private static Step? StepForRunning(ClusterView view, MemberView missing)
    {
        string name = missing.NameOrId();
        if (view.FindServing()?.Waiting.Any(process => process.IsDamaged && process.ReplacesMemberId == missing.MemberId) == true)
        {
            return new Step(
                SeeDamage(name),
                $"The process of {name} is running, but is waiting because its data is damaged. "
                    + "See the finding about that damage for the next step.");
        }

        if (OwnLinkTo(view, missing) is { IsReleaseTooOld: true })
        {
            string upgrade = $"Stop {name}, and start it with this release.";
            return new Step(upgrade, $"{name} is running, but its release is too old. {upgrade}");
        }

        if (OwnLinkTo(view, missing) is { Rejection: { Length: > 0 } rejection })
        {
            return new Step(
                $"Read in the log of {name} why the connection fails.",
                $"A process answers at the peer URL of {name}, but there is no connection: {rejection.TrimEnd('.')}. Its log may say more.");
        }

        if (view.FindServing() is { } serving && IsInContact(serving, missing))
        {
            // A process that has only just stopped answering sends no pings either. One that has only just connected was not asked yet.
            LinkView link = OwnLinkTo(view, missing)!;
            bool doPingsPass = link.LastHeard - missing.ObservedAt > MaxSilence && link.LastHeard - link.Since > MaxSilence;
            return new Step(
                $"Check the disk, the CPU usage and the log of {name}.",
                $"{name} is running and connected to this node, but does not report its state. "
                    + "Check its disk, its CPU usage and its log."
                    + (doPingsPass ? " Its small messages arrive but its larger state reports do not, "
                        + "so also check the MTU of the network." : ""));
        }

        string repair = $"Repair the network between {name} and this node.";
        return view.Members.FirstOrDefault(other => other.MemberId != view.ServingMemberId && IsInContact(other, missing)) is { } witness
            ? new Step(repair, $"{name} is running, since {witness.NameOrId()} reaches it. {repair}")
            : null;
    }

    private static bool IsInContact(MemberView member, MemberView other) =>
        member.Reachable && LinkOf(member, other) is { IsConnected: true, LastHeard: { } heardAt } && member.ObservedAt - heardAt < MaxSilence;

    private static LinkView? LinkOf(MemberView member, MemberView other) => member.Links.FirstOrDefault(link => link.MemberId == other.MemberId);

    private sealed record Step(string First, string Whole);
}
