using System.Globalization;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>A member, as far as the steps of a recovery need to know it.</summary>
/// <param name="Id">0 if unknown.</param>
/// <param name="Name">The hexadecimal ID for a member that has not started yet.</param>
public sealed record KnownMember(ulong Id, string Name, IReadOnlyList<string> PeerUrls)
{
    public IReadOnlyList<string> ClientUrls { get; init; } = [];

    public bool IsLearner { get; init; }

    public bool IsStarted => !MemberText.IsId(Name, Id);

    /// <summary>The identity of its data directory; 0 if unknown.</summary>
    public ulong DirectoryId { get; init; }

    /// <summary>Whether a process at its peer URL accepts or rejects the member that lists it. Either proves that it runs.</summary>
    public bool Answers { get; init; }

    /// <summary>Whether the member that lists it has last seen it with the data of another cluster or founding.</summary>
    public bool HasOtherData { get; init; }

    /// <summary>Empty if unknown.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>Its --wal-dir. Empty if it has none, and null if that is unknown.</summary>
    public string? LogDirectory { get; init; }
}

/// <summary>The cluster after a member was added to it.</summary>
/// <param name="IsVoter">Whether the new member has a vote from the start.</param>
/// <param name="OthersJoin">Whether the other members run with --join.</param>
public sealed record Addition(IReadOnlyList<KnownMember> Others, bool IsVoter, bool OthersJoin);

public enum StepKind
{
    Stop,
    SaveCopy,
    SetAside,
    Remove,
    Disarm,
    Add,
    Start,
    Promote,
    DropForceFlag,
    Force,
    Restore,
    Connect,
    CheckBackup,
    PutBack,
    Update,
    StartRemoved,
    SaveBackup,
}

/// <param name="Members">The names of the members that the step is about.</param>
/// <param name="Text">Without its last punctuation mark.</param>
/// <param name="Command">A line for a shell; empty for none.</param>
public sealed record RecoveryStep(StepKind Kind, IReadOnlyList<string> Members, string Text, string Command = "")
{
    /// <summary>A command ends the line, so that its end is clear.</summary>
    public override string ToString() => Command.Length > 0 ? $"{Text}: {Command}" : $"{Text}.";
}

/// <summary>
/// The only wording of the steps that recover a cluster. Logs, findings, waiting members and the plan of doctor all use it.
/// </summary>
/// <remarks>A parameter <c>etcdctl</c> has the flags with which that program reaches the cluster.</remarks>
public static partial class RecoverySteps
{
    /// <summary>In the names of the folders to which a plan sets data aside.</summary>
    public const string KeptLabel = "kept";

    /// <summary>The beginning of the names of a log's files. Those of a --wal-dir are set aside into the folder with the other data.</summary>
    public const string LogFilePrefix = "raft.";

    /// <summary>The file in which <see cref="Rescue"/> leaves its backup.</summary>
    public const string RescueFile = "rescue.db";

    /// <summary>A member with a configuration file ignores all flags.</summary>
    private const string InFile = "If it uses a configuration file, flags have no effect, so";

    /// <summary>A cluster refuses changes until its members have been connected for five seconds.</summary>
    private const string Repeat = "If the command fails at first, repeat it after a few seconds";

    /// <summary>Each step begins a line.</summary>
    public static string Numbered(params IEnumerable<RecoveryStep> steps) =>
        string.Concat(steps.Select(static (step, place) => $"\n{place + 1}. {step}"));

    public static RecoveryStep Stop(params IReadOnlyList<KnownMember> members) =>
        new(StepKind.Stop, NamesOf(members), $"Stop {ListOf(members)}");

    public static RecoveryStep StopAll(IReadOnlyList<KnownMember> members) =>
        new(StepKind.Stop, NamesOf(members),
            "Stop the clients and all members, including members that cannot be reached from this machine");

    public static RecoveryStep Start(params IReadOnlyList<KnownMember> members) =>
        new(StepKind.Start, NamesOf(members), $"Start {ListOf(members)} with the usual flags");

    /// <param name="label">Says in the name of the folder why the data is kept.</param>
    /// <param name="takenPaths">Folders that exist. <c>mv</c> would move the data into such a folder.</param>
    public static RecoveryStep SetAside(KnownMember member, string label = KeptLabel, IReadOnlyList<string>? takenPaths = null)
    {
        if (member.DataDirectory.Length == 0)
        {
            return new(StepKind.SetAside, [member.Name], $"If {member.Name} still has data, {MoveData()}");
        }

        string data = DataOf(member);
        string usual = member.Id == 0 ? $"{data}.{label}" : $"{data}.{label}-{IdOf(member)}";
        string kept = usual;
        for (int number = 2; takenPaths?.Contains(kept) == true; number++)
        {
            kept = $"{usual}-{number}";
        }

        if (SeparateLogOf(member) is { } log)
        {
            string withLog = $"Set the data of {member.Name} aside, including the WAL in its --wal-dir";
            string command = MoveUnlessTaken("\"$2\"", $"mv \"$1\" \"$2\" && mv \"$3\"/{LogFilePrefix}* \"$2\"", data, kept, log);
            return new(StepKind.SetAside, [member.Name], withLog, command);
        }

        string text = member.LogDirectory is null
            ? $"If {member.Name} has a --wal-dir, move the files out of that directory. Then set its data aside"
            : $"Set the data of {member.Name} aside";
        return new(StepKind.SetAside, [member.Name], text, CommandText.Of("mv", data, kept));
    }

    /// <summary>Like <see cref="SetAside"/>, where the directories are unknown. doctor can read such a folder again.</summary>
    /// <param name="name">Null for all members.</param>
    public static RecoveryStep SetAsideByHand(string? name)
    {
        const string How = $"rename the 'member' folder in its data directory to an unused name that begins with member.{KeptLabel}. "
            + $"If it has a --wal-dir, move the {LogFilePrefix}* files from there into that folder";
        return name is null ? new(StepKind.SetAside, [], $"For each member, {How}") : new(StepKind.SetAside, [name], $"If {name} still has data, {How}");
    }

    /// <summary>Undoes <see cref="SetAside"/>. The command moves nothing while other data is in the way.</summary>
    public static RecoveryStep PutBack(KnownMember member, string folder)
    {
        string data = DataOf(member);
        string command = SeparateLogOf(member) is { } log
            ? MoveUnlessTaken($"\"$2\" \"$3\"/{LogFilePrefix}*", $"mv \"$1\"/{LogFilePrefix}* \"$3\" && mv \"$1\" \"$2\"", folder, data, log)
            : MoveUnlessTaken("\"$2\"", "mv \"$1\" \"$2\"", folder, data);
        return new(StepKind.PutBack, [member.Name],
            $"Move the data of {member.Name} that was set aside back into its data directory, and continue only if this succeeds", command);
    }

    /// <param name="source">The arguments of <c>snapshot restore</c> that select the backup. Members of all releases send this form.</param>
    public static RecoveryStep CheckBackup(string source)
    {
        ArgumentNullException.ThrowIfNull(source);
        List<string> words = [.. source.Split(' ')];
        int at = words.IndexOf("--at");
        string command = at < 0
            ? $"webetcd snapshot status {source}"
            : $"webetcd snapshot list {string.Join(' ', [.. words[..at], "--check", "latest", .. words.Skip(at + 2)])}";
        const string Text = "Verify the backup, because not all of its files were read. "
            + "If the verification fails, do not take the other steps. Repeat doctor with the same backup location, "
            + "key and S3 settings in its --backup flags. If the new plan begins with this step again, also stop the members, "
            + "and pass their data directories as --data-dir";
        return new(StepKind.CheckBackup, [], Text, command);
    }

    /// <summary>Saves the keys of a running member without a quorum or a working disk. A backup would wait for that disk.</summary>
    public static RecoveryStep SaveKeys(string name, IReadOnlyList<string> etcdctl)
    {
        string read = Etcdctl(etcdctl, "--command-timeout=10m", "get", "", "--prefix", "--consistency=s", "-w", "json");
        return new(StepKind.SaveCopy, [name],
            $"Save the keys of {name} to a disk other than its own", $"{read} > {CommandText.Of($"{name}-keys.json")}");
    }

    /// <summary>Like <see cref="SaveKeys"/>, for a cluster with authentication.</summary>
    /// <param name="address">A client URL of the member.</param>
    public static RecoveryStep ExportKeys(string name, string address) => new(
        StepKind.SaveCopy, [name], $"Sign in as root to the dashboard of {name} at {address}, and export the top folder on the Keys page");

    public static RecoveryStep Remove(KnownMember member, IReadOnlyList<string> etcdctl) => member.Id == 0
        ? new(
            StepKind.Remove,
            [member.Name],
            $"Remove {member.Name}, with the ID that 'etcdctl member list' shows",
            Etcdctl(etcdctl, "member", "remove", "ID"))
        : new(StepKind.Remove, [member.Name], $"Remove {member.Name}", Etcdctl(etcdctl, "member", "remove", IdOf(member)));

    public static RecoveryStep Disarm(IReadOnlyList<string> etcdctl) =>
        new(StepKind.Disarm, [], "Disarm the alarm", Etcdctl(etcdctl, "alarm", "disarm"));

    /// <param name="member">Has the new peer URLs.</param>
    public static RecoveryStep Update(KnownMember member, IReadOnlyList<string> etcdctl) => new(
        StepKind.Update,
        [member.Name],
        $"When {member.Name} is serving, record its new peer URL, so that other members can reach it. "
            + "The URL is that of its --initial-advertise-peer-urls; if that flag is outdated, correct it and skip this step",
        Etcdctl(etcdctl, "member", "update", IdOf(member), $"--peer-urls={string.Join(',', member.PeerUrls)}"));

    /// <param name="member">Has the recorded peer URLs.</param>
    public static RecoveryStep UpdateIfMoved(KnownMember member, IReadOnlyList<string> etcdctl) => new(
        StepKind.Update,
        [member.Name],
        $"Only if other members can no longer reach {member.Name} at {string.Join(',', member.PeerUrls)}, record its new peer URL "
            + "when it is serving. If its client URL has changed too, use the new one in this command and the following ones",
        Etcdctl(etcdctl, "member", "update", IdOf(member), "--peer-urls=PEER_URL"));

    /// <summary>
    /// Makes an empty process a member without --join. It begins as a learner, so that a failed start cannot cost the quorum.
    /// </summary>
    public static IEnumerable<RecoveryStep> Add(KnownMember member, IReadOnlyList<string> etcdctl)
    {
        string name = member.Name;
        string urls = member.PeerUrls.Count > 0 ? string.Join(',', member.PeerUrls) : "PEER_URL";
        string add = Etcdctl(etcdctl, "member", "add", name, "--learner", $"--peer-urls={urls}");
        yield return new(StepKind.Add, [name], $"Add {name} as a learner. {Repeat}", add);
        foreach (RecoveryStep step in AfterAdd(member, etcdctl))
        {
            yield return step;
        }
    }

    /// <summary>Starts a member that was added, and promotes it.</summary>
    /// <param name="added">The answer to the addition; null if etcdctl is still to print it.</param>
    public static IEnumerable<RecoveryStep> AfterAdd(KnownMember member, IReadOnlyList<string> etcdctl, Addition? added = null)
    {
        string name = member.Name;
        string start = $"Start {name} with --initial-cluster-state existing and the --initial-cluster value that the previous step "
            + $"printed. {InFile} set initial-cluster-state and initial-cluster in that file";
        yield return added is null ? new(StepKind.Start, [name], start) : StartAdded(member, added);
        if (!member.IsLearner && added is not { IsVoter: true })
        {
            string promote = Etcdctl(etcdctl, "member", "promote", added is null ? "NEW_ID" : IdOf(member));
            string how = added is null ? $"with the member ID that 'member add' printed. {Repeat}" : "on its card, or with this command";
            yield return new(StepKind.Promote, [name], $"When {name} has caught up, promote it {how}", promote);
        }

        if (added is { OthersJoin: true })
        {
            string text = $"Restart the members one at a time with --cluster-size {added.Others.Count + 1}, "
                + $"and with all peer URLs in --join. Give {name} these two flags too, instead of --initial-cluster. "
                + "If a member uses a configuration file, set them in that file";
            yield return new(StepKind.Start, NamesOf([.. added.Others, member]), text);
        }
    }

    /// <summary>The steps that remain for a member that was added and has never started, with NAME for its name; none for other members.</summary>
    public static IEnumerable<RecoveryStep> OfUnstarted(ClusterView view, MemberView member, IReadOnlyList<string> etcdctl)
    {
        // A member of the first start has its name from --initial-cluster, and one that joins automatically brings it.
        if (!member.NeverSeen || !MemberText.IsId(member.NameOrId(), member.MemberId))
        {
            return [];
        }

        KnownMember[] others =
            [.. view.Members.Where(other => other != member).Select(other => new KnownMember(other.MemberId, other.NameOrId(), other.PeerUrls))];
        Addition added = new(others, !member.IsLearner, view.Members.Any(other => other.ClusterSize > 0));
        return AfterAdd(new KnownMember(member.MemberId, "NAME", member.PeerUrls), etcdctl, added);
    }

    /// <summary>Replaces a member without --join. The removal comes first, because it may need the member's own vote.</summary>
    /// <inheritdoc cref="SetAside"/>
    public static IEnumerable<RecoveryStep> Replace(KnownMember member, IReadOnlyList<string> etcdctl, string label = KeptLabel) =>
        [Remove(member, etcdctl), Stop(member), SetAside(member, label), .. Add(member, etcdctl)];

    /// <summary>The steps of <see cref="Replace"/> for a process that exits, and so does not know which members serve.</summary>
    /// <inheritdoc cref="SetAside"/>
    public static string ReplaceAfterExit(KnownMember member, string label = KeptLabel) =>
        $"{NeedsQuorum} In the commands, replace CLIENT_URL with the client URL of a member that is serving, and NEW_ID with the ID that "
        + "'member add' prints. With TLS or authentication, add --cacert and --user=root, and if required --cert and --key."
        + Numbered(Replace(member, ["--endpoints=CLIENT_URL"], label));

    /// <summary>Brings empty members back into a cluster that no longer lists them.</summary>
    /// <param name="joins">Whether the members run with --join; null if unknown.</param>
    public static IEnumerable<RecoveryStep> Return(IReadOnlyList<KnownMember> members, bool? joins, IReadOnlyList<string> etcdctl)
    {
        if (members.Count == 0)
        {
            return [];
        }

        RecoveryStep start = Start(members);
        if (joins == true)
        {
            return [start with { Text = $"{start.Text}; --join then restores the membership automatically" }];
        }

        // A cluster takes one learner by default, so those that stay learners come last.
        IEnumerable<RecoveryStep> byHand = members.OrderBy(member => member.IsLearner).SelectMany(member => Add(member, etcdctl));
        string ifJoins = $"Only if the members run with --join, start {ListOf(members)} with the usual flags, and skip the remaining steps";
        return joins == false ? byHand : byHand.Prepend(start with { Text = ifJoins });
    }

    /// <param name="hasFlag">Whether the member's last start had --force-new-cluster.</param>
    public static IEnumerable<RecoveryStep> Force(KnownMember member, bool hasFlag)
    {
        string name = member.Name;
        yield return new(
            StepKind.SaveCopy, [name], $"Copy the data directory of {name}, {member.DataDirectory}, to a safe location with 'cp -rL'");
        if (hasFlag)
        {
            string text = $"Start {name} without --force-new-cluster, and stop it again. "
                + "Its last start had that flag, and a member ignores the flag on consecutive starts. "
                + "If it uses a configuration file, remove force-new-cluster from that file";
            yield return new(StepKind.DropForceFlag, [name], text);
        }

        string flags = CommandText.Of("--name", name, "--data-dir", member.DataDirectory, "--force-new-cluster");
        string force = $"Start {name} once as a new single-member cluster. "
            + $"{InFile} add the line 'force-new-cluster: true' to that file for this start only. "
            + "Otherwise run this command, and replace the dots with the member's usual flags";
        yield return new(StepKind.Force, [name], force, $"webetcd ... {flags}");
    }

    /// <summary>Saves a backup of data that has removed its own member, checks it, and stops the member again.</summary>
    public static IEnumerable<RecoveryStep> Rescue(KnownMember member, long revision, IReadOnlyList<string> etcdctl)
    {
        string name = member.Name;
        string start = $"Start {name} without --join and --cluster-size, and start it again if it exits. "
            + "It was removed from its cluster, so it cannot form a new one, but it serves its data. "
            + $"{InFile} remove those two settings from that file for now. "
            + "Otherwise run this command, and replace the dots with the member's other flags";
        yield return new(StepKind.StartRemoved, [name], start, $"webetcd ... {CommandText.Of("--data-dir", member.DataDirectory)}");

        string save = $"Save a backup of {name}. With authentication, etcdctl cannot sign in to this member, so sign in to its dashboard "
            + $"as root, open the path /ui/backup there, and save the download as {RescueFile}. Otherwise run";
        yield return new(StepKind.SaveBackup, [name], save, Etcdctl(etcdctl, "snapshot", "save", RescueFile));

        string check = $"Verify the backup, and continue only if it has at least revision {revision.ToString(CultureInfo.InvariantCulture)}";
        yield return new(StepKind.CheckBackup, [], check, $"webetcd snapshot status {RescueFile}");
        yield return Stop(member);
    }

    /// <param name="arguments">Those of <c>snapshot restore</c>, quoted for a shell.</param>
    /// <param name="members">The members to restore, first the one that <paramref name="arguments"/> describe.</param>
    public static IEnumerable<RecoveryStep> Restore(string arguments, IReadOnlyList<KnownMember> members)
    {
        string text = members.Count == 1
            ? "Restore"
            : "Restore the first member, and then the others with the commands that the restore prints";
        yield return new(StepKind.Restore, NamesOf(members), text, $"webetcd snapshot restore {arguments}");
        yield return members.Count == 1 ? Start(members) : Start(members) with { Text = "Start the members with their usual flags" };
    }

    /// <summary>Like <see cref="Restore"/>, where no member has described itself.</summary>
    /// <param name="source">The arguments that select the backup.</param>
    public static IEnumerable<RecoveryStep> RestoreUnknown(string source, IReadOnlyList<KnownMember> members)
    {
        const string Target = "--data-dir DIRECTORY --name NAME --initial-advertise-peer-urls URL --initial-cluster NAME=URL,...";
        const string Hint = "If the member uses a configuration file, pass --config-file FILE instead of the last four flags. "
            + "Otherwise add its --wal-dir, if it has one";
        return Restore($"{source} {Target}", members).Select(step => step.Kind == StepKind.Restore ? step with { Text = $"{step.Text}. {Hint}" } : step);
    }

    /// <summary>Restores a member that a restore of its cluster has left out.</summary>
    /// <param name="source">The arguments that select the state, quoted for a shell.</param>
    /// <param name="knowsLocation">False if <paramref name="source"/> has the placeholder LOCATION.</param>
    /// <param name="clusterId">It depends on the restored state and on the token, so it shows a mistake in either.</param>
    public static RecoveryStep RestoreFounder(
        KnownMember member, IEnumerable<KnownMember> founders, string source, bool knowsLocation, ulong clusterId)
    {
        string cluster = string.Join(',', founders.SelectMany(founder => founder.PeerUrls.Select(url => $"{founder.Name}={url}")));
        string target = CommandText.Of(
            "--data-dir", "DIRECTORY", "--name", member.Name, "--initial-advertise-peer-urls", string.Join(',', member.PeerUrls),
            "--initial-cluster", cluster);
        string text = $"Restore {member.Name} on its machine. Replace DIRECTORY with its data directory, and add its --wal-dir, if it has one. "
            + (knowsLocation ? "" : "Replace LOCATION with the backup location, and add the flags for its key and its S3 store. ")
            + "If the first restore had --root-password-file or --initial-cluster-token, repeat them with the same password and token. "
            + $"The command must print 'cluster {clusterId:x}'. Otherwise the backup or the token differs, and the member must not be started";
        return new(StepKind.Restore, [member.Name], text, $"webetcd snapshot restore {source} {target}");
    }

    // Only the operator knows the files and the client addresses of the new machine.
    private static RecoveryStep StartAdded(KnownMember member, Addition added)
    {
        IEnumerable<string> cluster = added.Others.Append(member).SelectMany(known => known.PeerUrls.Select(url => $"{known.Name}={url}"));
        string flags = CommandText.Of(
            $"--name={member.Name}",
            $"--initial-advertise-peer-urls={string.Join(',', member.PeerUrls)}",
            $"--initial-cluster={string.Join(',', cluster)}",
            "--initial-cluster-state=existing");
        string text =
            $"Start {member.Name} with this command. Replace the dots with the usual flags of the other members, such as those for TLS"
            + (added.OthersJoin ? ", but neither --join nor --cluster-size. " : ". ")
            + "Use its own addresses in --advertise-client-urls and in the --listen flags, and an empty data directory. "
            + $"{InFile} set all of these values in that file";
        return new(StepKind.Start, [member.Name], text, $"webetcd ... {flags}");
    }

    private static string DataOf(KnownMember member) => Path.Combine(member.DataDirectory, "member");

    /// <summary>Null unless the log is known to be outside the folder 'member'.</summary>
    private static string? SeparateLogOf(KnownMember member) =>
        member.LogDirectory is { Length: > 0 } log && !log.StartsWith(DataOf(member) + Path.DirectorySeparatorChar, StringComparison.Ordinal) ? log : null;

    /// <summary>The files of all logs have the same names, so a move could overwrite one. It is one command, so that sudo covers all of it.</summary>
    /// <param name="targets">The paths that must not exist.</param>
    private static string MoveUnlessTaken(string targets, string moves, params string[] paths) =>
        CommandText.Of(["sh", "-c", $"for f in {targets}; do [ -e \"$f\" ] && echo \"$f is in the way\" && exit 1; done; {moves}", "sh", .. paths]);

    private static string Etcdctl(IReadOnlyList<string> flags, params string[] words) => CommandText.Of(["etcdctl", .. flags, .. words]);

    private static string[] NamesOf(IEnumerable<KnownMember> members) => [.. members.Select(member => member.Name).Distinct()];

    private static string ListOf(IEnumerable<KnownMember> members) => string.Join(", ", NamesOf(members));

    private static string IdOf(KnownMember member) => member.Id.ToString("x", CultureInfo.InvariantCulture);
}
