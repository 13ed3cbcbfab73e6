using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>Prints a <see cref="RecoveryPlan"/>: what was not read, the copies, and the steps. It never calls a copy deletable.</summary>
internal static class PlanText
{
    private const string AfterForce =
        "Any other members rejoin without their own data. The new cluster will have only the writes in this data set.";

    /// <param name="listsCopies">False leaves out the list if the plan chooses no data.</param>
    /// <param name="readVariable">Reads the environment of the shell in which the steps will be taken.</param>
    public static IEnumerable<string> LinesOf(RecoveryPlan plan, bool listsCopies, Func<string, string?> readVariable)
    {
        List<string> lines = [];
        if (listsCopies || !plan.IsHarmless)
        {
            lines.AddRange(Section("Not compared:", ListGaps(plan)));
            lines.AddRange(Section("Data sets:", ListCopies(plan.Facts)));
        }

        List<string> steps = plan switch
        {
            { Unconfirmed.Count: > 0 } => AwaitQuorum(plan, readVariable),
            { AheadOfDisk.Count: > 0 } => AwaitDisks(plan, readVariable),
            { Refused.Count: > 0 } => AskForRefused(plan.Refused),
            { Kind: PlanKind.FindOut } => AskForMore(plan.Facts),
            _ => Advise(plan, readVariable),
        };
        return [.. lines, .. Section("Plan:", [.. AskForBackups(plan), .. steps, .. DescribeOtherDamage(plan)])];
    }

    /// <summary>Whether a stopped member would start with damaged data.</summary>
    private static bool IsDamagedDirectory(DataCopy copy) => copy is { Kind: CopyKind.Directory, KeptFolder: null, State.Damage: not null };

    private static IEnumerable<string> Section(string title, List<string> lines) =>
        lines.Count == 0 ? [] : ["", title, .. lines.Select(line => $"  {line}")];

    private static List<string> ListGaps(RecoveryPlan plan)
    {
        RecoveryFacts facts = plan.Facts;
        List<string> gaps =
        [
            .. facts.Absent.Where(absent => absent.Absence != Absence.Empty).Select(absent => $"{absent.Member.Name}: {absent.Reason}."),
            .. MovedDataText.ListUnread(facts),
            .. facts.Problems,
            .. facts.Faults.Except(plan.IfUnusable).Select(fault => fault.Text).Distinct(),
            .. facts.UncomparedFolders.Select(folder =>
                $"{NameOf(folder)}: an earlier recovery plan set this data aside. To compare it, pass this folder as --data-dir."),
        ];
        if (facts.Faults.Count == 0 && facts.Copies.All(copy => copy.Kind != CopyKind.Backup))
        {
            gaps.Add("Backups: none were read. If there are backups, pass their location as --backup-dir.");
        }
        else if (facts.Absent.Count > 0)
        {
            gaps.Add($"Backups that only {NamesOf(facts.Absent)} can access, unless you passed their location as --backup-dir.");
        }

        return gaps;
    }

    private static List<string> ListCopies(RecoveryFacts facts) =>
    [
        .. facts.Copies
            .OrderByDescending(copy => copy.Summary.Revision)
            .ThenBy(copy => copy.Name, StringComparer.Ordinal)
            .Select(copy => $"{NameOf(copy)}: {copy.Summary.Describe()}"
                + (copy.Summary.LastIndex > copy.AppliedIndex ? $", applied up to {copy.AppliedIndex}" : "")
                + (copy.IsBlank ? ", not known to have had the cluster's state" : "")
                + (copy.State.IsRemoved ? ", removed from its cluster" : "")
                + (copy.IsUnchecked ? ", not checked for damage" : "")
                + (copy.State.Damage is null ? "" : ", damaged")
                + (copy.StoreDiffers ? ", stopped because its store differs" : "")),
        .. facts.Absent.Where(absent => absent.Absence == Absence.Empty).Select(absent => $"member {absent.Member.Name}: no data"),
    ];

    private static IEnumerable<string> AskForBackups(RecoveryPlan plan)
    {
        foreach (string text in plan.IfUnusable.Select(fault => fault.Text).Distinct())
        {
            yield return text;
        }

        if (plan.IfUnusable.Count > 0)
        {
            yield return "Those backups may contain newer data. First check that the backup location is mounted and that the encryption "
                + "key is correct, or get intact copies of the files. Then repeat this command. "
                + "To read another location or use another key, add --backup-dir and --backup-key-file."
                + (plan.Options.Count > 0 ? " Follow the rest of this plan only if those backups are permanently lost." : "");
        }
    }

    private static List<string> AwaitQuorum(RecoveryPlan plan, Func<string, string?> readVariable) =>
    [
        "Do not delete any data. No data set can be chosen yet, because no quorum has confirmed "
            + $"the leader of {string.Join(", ", plan.Unconfirmed.Select(copy => copy.Name))}.",
        .. plan.AheadOfDisk.Select(DescribeDisk),
        "The quorum may have been lost only moments ago, or the disks or the network may be slow. Repeat this command in a few seconds.",
        "If the result stays the same and no finding explains it, stop those members, and repeat this command with their data directories "
            + "as --data-dir.",
        .. SaveKeysFirst(plan, readVariable),
    ];

    private static List<string> AskForRefused(IReadOnlyList<AbsentMember> refused) =>
    [
        $"Do not delete any data. The cluster is serving without {NamesOf(refused)}, whose data belongs to another cluster, "
            + "or to a separate bootstrap of this one. That data may be the data that you need.",
        $"Stop {NamesOf(refused)}, and repeat this command with that data directory, or a copy of it, as --data-dir.",
        "If that data no longer exists, follow 'Replace a member' in docs/cluster.md.",
    ];

    private static List<string> AwaitDisks(RecoveryPlan plan, Func<string, string?> readVariable) =>
    [
        "Do not delete any data. No data set can be chosen yet, because a member has log entries only in memory, "
            + "and a restart may lose them.",
        .. plan.AheadOfDisk.Select(DescribeDisk),
        "Repeat this command when that disk responds again. If it does not recover, stop the member, "
            + "and repeat this command with its data directory as --data-dir.",
        .. SaveKeysFirst(plan, readVariable),
    ];

    private static IEnumerable<string> SaveKeysFirst(RecoveryPlan plan, Func<string, string?> readVariable)
    {
        if (plan.AheadOfDisk.Count == 0)
        {
            return [];
        }

        const string Reason = "Save the keys of a member whose disk is behind before you stop it, "
            + "because stopping it loses the writes that are only in its memory.";
        IReadOnlyList<string> flags = plan.Facts.EtcdctlFlags;
        if (flags.Any(flag => flag.StartsWith("--user=", StringComparison.Ordinal)))
        {
            // etcdctl cannot sign in without a quorum, but a page can.
            return [Reason, .. plan.AheadOfDisk.Select(copy => $"  {RecoverySteps.ExportKeys(copy.Name, copy.Address)}")];
        }

        RecoveryStep[] steps = [.. plan.AheadOfDisk.Select(copy => RecoverySteps.SaveKeys(copy.Name, [$"--endpoints={copy.Address}", .. flags]))];
        return [Reason, .. AskToUnset(steps, readVariable), .. steps.Select(step => $"  {step}")];
    }

    /// <summary>Names the damaged directories that the steps leave alone. A running member has a finding instead.</summary>
    private static IEnumerable<string> DescribeOtherDamage(RecoveryPlan plan) => plan.Facts.Copies
        .Where(IsDamagedDirectory)
        .Where(copy => plan.Options is [{ Remedy: < Remedy.Force } only] && !ReferenceEquals(only.Kept, copy))
        .Select(copy => $"The data of {NameOf(copy)} is damaged: {copy.State.Damage}. Starting the member does not repair it. "
            + $"Once the other members are serving, {RecoverySteps.MendDamage}.");

    private static string DescribeDisk(DataCopy copy) =>
        $"The disk of {copy.Name} is {Units.Plural((long)copy.State.UnsyncedEntries, "entry", "entries")} behind its log.";

    private static List<string> AskForMore(RecoveryFacts facts)
    {
        AbsentMember[] unread = [.. facts.Absent.Where(absent => absent.Absence == Absence.Unread)];
        AbsentMember[] waiting = [.. facts.Absent.Where(absent => absent.Absence == Absence.Waiting)];
        const string PassData = "Pass a running member that has data in --endpoints, the data directory of a stopped member "
            + "as --data-dir, or a backup location as --backup-dir, with the right --backup-key-file if it is encrypted.";
        List<string> lines = facts.Copies switch
        {
            [] => [$"No data set could be read. {PassData}"],
            _ when facts.Copies.All(copy => copy.IsBlank) => [.. ExplainBlankCopies(facts), PassData],
            _ =>
            [
                $"Do not delete any data. No data set can be chosen yet, because the data of {NamesOf([.. unread, .. waiting])} was not "
                    + "read and may be newer.",
            ],
        };
        AbsentMember[] old = [.. unread.Where(absent => absent.IsTooOld)];
        if (old.Length > 0)
        {
            lines.Add($"Stop {NamesOf(old)}, start each with this release and its data, and repeat this command.");
        }

        unread = [.. unread.Except(old)];
        if (unread.Length > 0)
        {
            IEnumerable<string> urls = facts.Copies.Select(copy => copy.Address)
                .Concat(unread.Select(absent => absent.Member.ClientUrls.Count > 0 ? absent.Member.ClientUrls[0] : "URL"))
                .Where(url => url.Length > 0);
            lines.Add($"Repeat this command with an address of {NamesOf(unread)} that is reachable from this machine, "
                + "through a tunnel if necessary: "
                + CommandText.Of($"--endpoints={string.Join(',', urls)}"));
            lines.Add(
                "If there is no such address, stop that member, copy its data directory to this machine, and pass the copy as --data-dir.");
        }

        if (waiting.Length > 0)
        {
            lines.Add($"Stop {NamesOf(waiting)}, and repeat this command with that data directory, or a copy of it, as --data-dir.");
        }

        return lines;
    }

    private static IEnumerable<string> ExplainBlankCopies(RecoveryFacts facts)
    {
        yield return "Do not delete any data. No data set can be chosen, because none that was read is known to have had the cluster's state.";
        AbsentMember[] silent = [.. facts.Absent.Where(absent => absent.Absence == Absence.Silent)];
        if (silent.Length > 0)
        {
            yield return $"If this cluster is new, start {NamesOf(silent)}, and repair the network if they do not connect. "
                + "Otherwise the other members may have the data.";
        }
    }

    /// <summary>Names the data that a forced start or a restore would leave out.</summary>
    private static List<string> WarnOfUnseenData(RecoveryPlan plan)
    {
        List<string> lines = [];
        AbsentMember[] empty = [.. plan.Facts.Absent.Where(absent => absent.Absence == Absence.Empty)];
        if (empty.Length > 0 && plan.Options.Any(option => option.Remedy >= Remedy.Force))
        {
            lines.Add($"{NamesOf(empty)} started without data. First check the volumes and the --data-dir setting, "
                + "because data that is not mounted or was set aside may be newer. "
                + "If you find such data, start the member with it, and repeat this command.");
        }

        DataCopy[] members = [.. plan.Facts.Copies.Where(copy => copy.Kind != CopyKind.Backup)];
        if (members.Length > 0 && members.All(copy => copy.IsBlank) && plan.Options.Any(option => option.Remedy >= Remedy.Force))
        {
            lines.Add("No member that was read is known to have had the cluster's state, and the cluster may be serving. "
                + "First repeat this command with the client URLs of the other members in --endpoints. "
                + "Follow the rest of this plan only if their data is permanently lost.");
        }

        // A member that waits or is down does not read its place of backups, and each member may have its own.
        if (plan.Facts.Absent.Count > 0 && plan.Options.Any(option => option.Remedy >= Remedy.Force))
        {
            lines.Add($"{NamesOf(plan.Facts.Absent)} did not report any backups, but may have saved newer ones. "
                + "If a backup location is missing from the list above, first repeat this command with that location as --backup-dir.");
        }

        if (plan.Facts.UncomparedFolders.Any() && plan.Options.Any(option => option.Remedy >= Remedy.Force))
        {
            lines.Add($"An earlier recovery plan set data aside in {string.Join(", ", plan.Facts.UncomparedFolders.Select(NameOf))}. "
                + "Unless that recovery was completed, this data may be newer, so first repeat this command with "
                + "that folder as --data-dir.");
        }

        return lines;
    }

    private static List<string> Advise(RecoveryPlan plan, Func<string, string?> readVariable)
    {
        List<string> lines = WarnOfUnseenData(plan);
        if (plan.IfLost.Count > 0)
        {
            string names = NamesOf(plan.IfLost);
            lines.Add($"{names} could not be reached, and may have newer data. "
                + "First try to make that data available, and then repeat this command:");
            lines.Add(
                "  If the member is running, repair the network, or add an address that is reachable from this machine to --endpoints.");
            lines.Add("  If it is stopped, start it. However, if disks were rolled back or its last log lines report damaged data, "
                + "leave it stopped, and pass its data directory as --data-dir.");
            lines.Add("  If an earlier recovery plan set its data aside, pass that folder (member.kept-...) as --data-dir.");
            lines.Add($"Follow the rest of this plan only if the data of {names} is permanently lost.");
        }

        lines.AddRange(MovedDataText.DescribeMoves(plan));
        lines.AddRange(plan.Kind == PlanKind.Choice ? DescribeChoice(plan) : [DescribeStep(plan)]);
        lines.AddRange(DescribeDamage(plan));
        lines.AddRange(MovedDataText.WarnOfRecordedUrls(plan));
        lines.AddRange(AskToUnset(plan.Options.SelectMany(option => option.Steps), readVariable));
        foreach (RecoveryOption option in plan.Options)
        {
            if (plan.Kind == PlanKind.Choice)
            {
                lines.Add($"To keep the timeline of {HoldersOf(option.Kept, plan.Facts)}:");
            }

            lines.AddRange(MovedDataText.WarnOfUnasked(option).Select(line => plan.Kind == PlanKind.Choice ? $"  {line}" : line));
            lines.AddRange(option.Steps.Select((step, place) => $"  {place + 1}. {step}"));
            if (plan.Kind == PlanKind.Choice && option.Steps.Count == 0)
            {
                lines.Add("  No steps are needed, because its cluster is serving.");
            }

            if (RecoveryRules.PlanIfMoved(plan, option) is { } ifMoved)
            {
                IEnumerable<string> advice = AdviseIfMoved(ifMoved, firstNumber: option.Steps.Count + 1, readVariable);
                lines.AddRange(advice.Select(line => plan.Kind == PlanKind.Choice ? $"  {line}" : line));
            }

            if (option.LastResort is { } forced)
            {
                IEnumerable<string> advice = AdviseLastResort(forced, firstNumber: option.Steps.Count + 1, readVariable);
                lines.AddRange(advice.Select(line => plan.Kind == PlanKind.Choice ? $"  {line}" : line));
            }
        }

        if (!plan.IsHarmless && plan.Facts.Copies.Any(copy => copy.Kind == CopyKind.Directory))
        {
            lines.Add("The steps use the paths that you passed as --data-dir. "
                + "If one of them is a copy, substitute the member's own data directory.");
        }

        return lines;
    }

    /// <summary>The warnings follow the condition, because they do not concern the steps before it.</summary>
    private static List<string> AdviseIfMoved(RecoveryPlan plan, int firstNumber, Func<string, string?> readVariable)
    {
        RecoveryOption forced = plan.Options[0];
        return
        [
            $"Take steps {firstNumber} to {firstNumber + forced.Steps.Count - 1} only if the recorded peer URLs cannot be made to work "
                + "again for a quorum of the voters, and the advertised ones work. They are not needed for a network fault, an alias or an "
                + "outdated flag. If the cluster has had a leader since this plan was made, repeat this command instead.",
            $"These steps use the data of {NameOf(forced.Kept)} to start a new single-member cluster. {AfterForce}",
            .. AskForBackups(plan),
            .. WarnOfUnseenData(plan),
            .. DescribeDamage(plan),
            .. MovedDataText.WarnOfRecordedUrls(plan),
            .. MovedDataText.WarnOfUnasked(forced),
            .. AskToUnset(forced.Steps, readVariable),
            .. forced.Steps.Select((step, place) => $"  {firstNumber + place}. {step}"),
        ];
    }

    private static List<string> AdviseLastResort(RecoveryOption forced, int firstNumber, Func<string, string?> readVariable) =>
    [
        $"Only if that backup can no longer be restored, take steps {firstNumber} to {firstNumber + forced.Steps.Count - 1} instead. "
            + $"They use the data of {NameOf(forced.Kept)} to start a new single-member cluster. {AfterForce}",
        .. AskToUnset(forced.Steps, readVariable),
        .. forced.Steps.Select((step, place) => $"  {firstNumber + place}. {step}"),
    ];

    /// <summary>Warns of a damaged copy that the steps go on with, and says why they pass over another one.</summary>
    private static IEnumerable<string> DescribeDamage(RecoveryPlan plan)
    {
        foreach (DataCopy copy in plan.Facts.Copies.Where(copy => copy.State.Damage is not null))
        {
            string damage = $"The data of {NameOf(copy)} is damaged: {copy.State.Damage}.";
            if (plan.Options.Any(option => ReferenceEquals(option.Kept, copy) && (option.Remedy >= Remedy.Resume || copy.Kind == CopyKind.Directory)))
            {
                yield return $"{damage} It may have writes that no intact data set has. "
                    + "However, the member may not start again, and other members may be unable to join it. "
                    + "Before you take any step, read 'Only a damaged member has the last writes' in docs/troubleshooting.md.";
            }
            else if (plan.Options is [{ Remedy: >= Remedy.Force }])
            {
                yield return $"{damage} The plan therefore does not use this data set.";
            }
        }
    }

    private static string[] AskToUnset(IEnumerable<RecoveryStep> steps, Func<string, string?> readVariable) =>
        EtcdctlAccess.AskToUnset(steps.Select(step => step.Command), readVariable);

    private static string DescribeStep(RecoveryPlan plan)
    {
        RecoveryOption option = plan.Options[0];
        string kept = NameOf(option.Kept);
        string newest = plan switch
        {
            { IfLost.Count: > 0 } => $"In that case, recover from {kept}. No other data set that was read is ahead of it.",
            { Comparison.Outcome: CopyOutcome.Newest } =>
                $"The newest of these data sets is {kept}. It has all writes that the others have applied.",
            _ => $"No data set is proven to have writes that {kept} lacks.",
        };
        return option.Remedy switch
        {
            Remedy.None => $"The cluster of {kept} is serving, so there is nothing to recover from the data sets that were read.",
            Remedy.Disarm => $"The cluster of {kept} has a leader, and no member is known to have different data. "
                + "Only the alarm remains to be disarmed.",
            Remedy.Resume => $"{newest} Enough members are on its timeline to form a quorum.",
            Remedy.Replace => $"{newest} Its cluster has a leader, so the steps replace only the members "
                + "whose data may differ or is unusable, and those that do not respond.",
            Remedy.Force => $"{newest} Too few members can continue with this data to form a quorum. "
                + $"The steps therefore use it to start a new single-member cluster. {AfterForce}",
            Remedy.Rescue => $"{newest} Its member was removed from the cluster, and no intact data set that was read has the same writes. "
                + "The steps therefore save a backup of it, and restore the cluster from that backup.",
            Remedy.FinishRestore => $"The restore of {kept} is half-finished: its cluster has not had a leader, "
                + "and the other members have no data. The steps restore them to the same state.",
            _ => $"{newest} The steps restore the cluster from this backup, so it will have only the writes in that backup.",
        };
    }

    private static List<string> DescribeChoice(RecoveryPlan plan)
    {
        string first = HoldersOf(plan.Options[0].Kept, plan.Facts);
        string others = string.Join(" and ", plan.Options.Skip(1).Select(option => HoldersOf(option.Kept, plan.Facts)));
        bool endAlike = plan.Options.DistinctBy(option => (option.Kept.Summary.Revision, option.Kept.Summary.LastWriteMs)).Count() == 1;
        return
        [
            plan.Comparison!.Outcome == CopyOutcome.Branched ? "The timelines have diverged: no data set has all writes."
                : endAlike
                    ? "The data sets end with the same write, so only their keys can show which one is correct. "
                        + "Compare the keys on each member's dashboard."
                : $"The highest revision is that of {first}, but there is no proof that it includes the writes of {others}. "
                    + "A restore raises the revision too, so also compare the times and the key counts.",
            .. DescribeClusters(plan),
            "Choose one timeline. Writes that exist only on another timeline will be missing from the cluster, "
                + "so keep the data that you set aside.",
        ];
    }

    private static IEnumerable<string> DescribeClusters(RecoveryPlan plan)
    {
        DataCopy[] kept = [.. plan.Options.Select(option => option.Kept).Where(copy => copy.Kind != CopyKind.Backup)];
        if (kept.DistinctBy(copy => copy.State.ClusterId).Count() > 1)
        {
            string Describe(DataCopy copy) =>
                $"{HoldersOf(copy, plan.Facts)}: cluster {copy.State.ClusterId:x}{(copy.IsServing ? ", which is serving" : "")}";
            yield return $"The data sets belong to different clusters ({string.Join("; ", kept.Select(Describe))}). "
                + "First check whether a member was started with the wrong data directory or volume.";
        }
    }

    /// <summary>The running members that end with the same write as a copy.</summary>
    private static string HoldersOf(DataCopy kept, RecoveryFacts facts)
    {
        bool IsSame(DataCopy copy) => ReferenceEquals(copy, kept)
            || (copy.Kind == CopyKind.Member && CopyRules.Contains(copy, kept) && CopyRules.Contains(kept, copy));

        return kept.Kind == CopyKind.Member
            ? string.Join(", ", facts.Copies.Where(IsSame).Select(copy => copy.Name).Order(StringComparer.Ordinal))
            : NameOf(kept);
    }

    private static string NamesOf(IEnumerable<AbsentMember> members) => string.Join(", ", members.Select(absent => absent.Member.Name));

    private static string NameOf(KeptFolder folder) => folder.Member is null ? folder.Path : $"{folder.Path} of {folder.Member}";

    private static string NameOf(DataCopy copy) => copy.Kind switch
    {
        CopyKind.Member => $"member {copy.Name}",
        CopyKind.Directory => $"{copy.Name} in {copy.KeptFolder ?? copy.DataDirectory}",
        _ => $"backup {copy.Name}",
    };
}
