using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>Prints a <see cref="RecoveryPlan"/>: what was not read, the copies, and the steps. It never calls a copy deletable.</summary>
internal static class PlanText
{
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
            .. facts.Problems,
            .. facts.Faults.Except(plan.IfUnusable).Select(fault => fault.Text).Distinct(),
            .. facts.UncomparedFolders.Select(folder => $"{NameOf(folder)}: an earlier plan has set this data aside. --data-dir takes this folder."),
        ];
        if (facts.Faults.Count == 0 && facts.Copies.All(copy => copy.Kind != CopyKind.Backup))
        {
            gaps.Add("Backups: none was read. If there are any, name their place with --backup-dir.");
        }
        else if (facts.Absent.Count > 0)
        {
            gaps.Add($"Backups that only {NamesOf(facts.Absent)} can reach, unless you have named their place with --backup-dir.");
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
            yield return "Those backups may have newer data. First check that the place is mounted and the key is right, or get sound files. "
                + "Then repeat this command, with --backup-dir and --backup-key-file for another place or key."
                + (plan.Options.Count > 0 ? " The rest of this plan holds only if those backups are lost for good." : "");
        }
    }

    private static List<string> AwaitQuorum(RecoveryPlan plan, Func<string, string?> readVariable) =>
    [
        "Delete no data. No data set is chosen yet, because no quorum has confirmed the leader of "
            + $"{string.Join(", ", plan.Unconfirmed.Select(copy => copy.Name))}.",
        .. plan.AheadOfDisk.Select(DescribeDisk),
        "The quorum may just have been lost, or disks or the network are slow. Repeat this command in some seconds.",
        "If that does not change, and no finding names the cause, stop those members, and name their data directories with --data-dir.",
        .. SaveKeysFirst(plan, readVariable),
    ];

    private static List<string> AskForRefused(IReadOnlyList<AbsentMember> refused) =>
    [
        $"Delete no data. The cluster serves, but without {NamesOf(refused)}, whose data is of another cluster or founding, and may be the right one.",
        $"Stop {NamesOf(refused)}, and repeat this command with --data-dir and that data directory, or a clone of it.",
        "If that data is gone, follow 'Replace a member' in docs/cluster.md.",
    ];

    private static List<string> AwaitDisks(RecoveryPlan plan, Func<string, string?> readVariable) =>
    [
        "Delete no data. No data set is chosen yet, because a restart may lose entries that a member has only in memory.",
        .. plan.AheadOfDisk.Select(DescribeDisk),
        "Repeat this command when that disk has answered. If it never does, stop the member, and name its data directory with --data-dir.",
        .. SaveKeysFirst(plan, readVariable),
    ];

    private static IEnumerable<string> SaveKeysFirst(RecoveryPlan plan, Func<string, string?> readVariable)
    {
        if (plan.AheadOfDisk.Count == 0)
        {
            return [];
        }

        const string Reason = "Before you stop a member whose disk is behind, save its keys, because the stop loses the writes that are only in its memory.";
        IReadOnlyList<string> flags = plan.Facts.EtcdctlFlags;
        if (flags.Any(flag => flag.StartsWith("--user=", StringComparison.Ordinal)))
        {
            // etcdctl cannot sign in without a quorum, but a page can.
            return [Reason, .. plan.AheadOfDisk.Select(copy => $"  {RecoverySteps.ExportKeys(copy.Name, copy.Address)}")];
        }

        RecoveryStep[] steps = [.. plan.AheadOfDisk.Select(copy => RecoverySteps.SaveKeys(copy.Name, [$"--endpoints={copy.Address}", .. flags]))];
        return [Reason, .. AskToUnset(steps, flags, readVariable), .. steps.Select(step => $"  {step}")];
    }

    /// <summary>Names the damaged directories that the steps leave alone. A running member has a finding instead.</summary>
    private static IEnumerable<string> DescribeOtherDamage(RecoveryPlan plan) => plan.Facts.Copies
        .Where(IsDamagedDirectory)
        .Where(copy => plan.Options is [{ Remedy: < Remedy.Force } only] && !ReferenceEquals(only.Kept, copy))
        .Select(copy => $"The data of {NameOf(copy)} is damaged: {copy.State.Damage}. A start does not mend that. "
            + $"When the other members serve, {RecoverySteps.MendDamage}.");

    private static string DescribeDisk(DataCopy copy) =>
        $"The disk of {copy.Name} is {Units.Plural((long)copy.State.UnsyncedEntries, "entry", "entries")} behind its log.";

    private static List<string> AskForMore(RecoveryFacts facts)
    {
        AbsentMember[] unread = [.. facts.Absent.Where(absent => absent.Absence == Absence.Unread)];
        AbsentMember[] waiting = [.. facts.Absent.Where(absent => absent.Absence == Absence.Waiting)];
        List<string> lines =
        [
            facts.Copies.Count == 0
                ? "No data set could be read. Name a member that has data in --endpoints, or its directory with --data-dir."
                : $"Delete no data. No data set is chosen yet, because the data of {NamesOf([.. unread, .. waiting])} may be newer.",
        ];
        if (unread.Length > 0)
        {
            IEnumerable<string> urls = facts.Copies.Select(copy => copy.Address)
                .Concat(unread.Select(absent => absent.Member.ClientUrls.Count > 0 ? absent.Member.ClientUrls[0] : "URL"))
                .Where(url => url.Length > 0);
            lines.Add($"Repeat this command with an address of {NamesOf(unread)} that works from here, through a tunnel if need be: "
                + CommandText.Of($"--endpoints={string.Join(',', urls)}"));
            lines.Add("If there is no such address, stop that member, and name a clone of its data directory with --data-dir.");
        }

        if (waiting.Length > 0)
        {
            lines.Add($"Stop {NamesOf(waiting)}, and repeat this command with --data-dir and that data directory, or a clone of it.");
        }

        return lines;
    }

    private static List<string> Advise(RecoveryPlan plan, Func<string, string?> readVariable)
    {
        List<string> lines = [];
        AbsentMember[] empty = [.. plan.Facts.Absent.Where(absent => absent.Absence == Absence.Empty)];
        if (empty.Length > 0 && plan.Options.Any(option => option.Remedy >= Remedy.Force))
        {
            lines.Add($"{NamesOf(empty)} started without data. First check the volumes and --data-dir: data that is not mounted or was set aside "
                + "may be newer. If you find it, start with it, and repeat this command.");
        }

        // A member that waits or is down does not read its place of backups, and each member may have its own.
        if (plan.Facts.Absent.Count > 0 && plan.Options.Any(option => option.Remedy >= Remedy.Force))
        {
            lines.Add($"{NamesOf(plan.Facts.Absent)} listed no backups, and may have saved newer ones. "
                + "If a place of backups is missing above, first repeat this command with it as --backup-dir.");
        }

        if (plan.Facts.UncomparedFolders.Any() && plan.Options.Any(option => option.Remedy >= Remedy.Force))
        {
            lines.Add($"An earlier plan has kept {string.Join(", ", plan.Facts.UncomparedFolders.Select(NameOf))}. "
                + "Unless that recovery was completed, this data may be newer: first repeat this command with it as --data-dir.");
        }

        if (plan.IfLost.Count > 0)
        {
            string names = NamesOf(plan.IfLost);
            lines.Add($"{names} could not be reached, and may have newer data. First try to get it, and then repeat this command:");
            lines.Add("  If a member runs, repair the network, or add an address that works from here to --endpoints.");
            lines.Add("  If it is stopped, start it. If disks were set back, or its log ends with damaged data, "
                + "leave it stopped, and name its directory with --data-dir.");
            lines.Add("  If an earlier plan has set its data aside, name that folder, member.kept-..., with --data-dir.");
            lines.Add($"The rest of this plan holds only if the data of {names} is lost for good.");
        }

        lines.AddRange(plan.Kind == PlanKind.Choice ? DescribeChoice(plan) : [DescribeStep(plan)]);
        lines.AddRange(DescribeDamage(plan));
        lines.AddRange(AskToUnset(plan.Options.SelectMany(option => option.Steps), plan.Facts.EtcdctlFlags, readVariable));
        foreach (RecoveryOption option in plan.Options)
        {
            if (plan.Kind == PlanKind.Choice)
            {
                lines.Add($"To keep the timeline of {HoldersOf(option.Kept, plan.Facts)}:");
            }

            lines.AddRange(option.Steps.Select((step, place) => $"  {place + 1}. {step}"));
            if (plan.Kind == PlanKind.Choice && option.Steps.Count == 0)
            {
                lines.Add("  Nothing is needed: its cluster serves.");
            }
        }

        if (!plan.IsHarmless && plan.Facts.Copies.Any(copy => copy.Kind == CopyKind.Directory))
        {
            lines.Add("The steps have the paths that you gave with --data-dir. If one is only a clone, use the member's own path instead.");
        }

        return lines;
    }

    /// <summary>Warns of a damaged copy that the steps go on with, and says why they pass over another one.</summary>
    private static IEnumerable<string> DescribeDamage(RecoveryPlan plan)
    {
        foreach (DataCopy copy in plan.Facts.Copies.Where(copy => copy.State.Damage is not null))
        {
            string damage = $"The data of {NameOf(copy)} is damaged: {copy.State.Damage}.";
            if (plan.Options.Any(option => ReferenceEquals(option.Kept, copy) && (option.Remedy >= Remedy.Resume || copy.Kind == CopyKind.Directory)))
            {
                yield return $"{damage} It may have writes that no sound data set has. But it may not start again, and no member may be able to join it. "
                    + "First read 'Only a damaged member has the last writes' in docs/troubleshooting.md.";
            }
            else if (plan.Options is [{ Remedy: >= Remedy.Force }])
            {
                yield return $"{damage} So the plan does not go on with it.";
            }
        }
    }

    /// <summary>Names the variables that are set, and whose flags the printed commands of etcdctl have.</summary>
    private static string[] AskToUnset(IEnumerable<RecoveryStep> steps, IReadOnlyList<string> etcdctlFlags, Func<string, string?> readVariable)
    {
        string[] variables =
        [
            .. etcdctlFlags.Prepend("--endpoints")
                .Select(flag => "ETCDCTL_" + flag.Split('=')[0].TrimStart('-').Replace('-', '_').ToUpperInvariant())
                .Where(name => !string.IsNullOrEmpty(readVariable(name))),
        ];
        return variables.Length > 0 && steps.Any(step => step.Command.StartsWith("etcdctl ", StringComparison.Ordinal))
            ? [$"etcdctl refuses a flag whose variable is set too, so first run: unset {string.Join(' ', variables)}"]
            : [];
    }

    private static string DescribeStep(RecoveryPlan plan)
    {
        RecoveryOption option = plan.Options[0];
        string kept = NameOf(option.Kept);
        string newest = plan switch
        {
            { IfLost.Count: > 0 } => $"In that case, go on with {kept}. No other data set that was read is ahead of it.",
            { Comparison.Outcome: CopyOutcome.Newest } =>
                $"The newest of these data sets is {kept}. It has all writes that the others have applied.",
            _ => $"No data set is proven to have writes that {kept} lacks.",
        };
        return option.Remedy switch
        {
            Remedy.None => $"The cluster of {kept} serves, so there is nothing to recover from the data sets that were read.",
            Remedy.Disarm => $"The cluster of {kept} has a leader, and no member is known to differ. Only the alarm is left.",
            Remedy.Resume => $"{newest} Enough members are on its timeline to form a quorum.",
            Remedy.Replace => $"{newest} Its cluster has a leader, and can replace the members with other data.",
            Remedy.Force => $"{newest} Too few members can go on with it, so it must begin alone.",
            _ => newest,
        };
    }

    private static List<string> DescribeChoice(RecoveryPlan plan)
    {
        string first = HoldersOf(plan.Options[0].Kept, plan.Facts);
        string others = string.Join(" and ", plan.Options.Skip(1).Select(option => HoldersOf(option.Kept, plan.Facts)));
        bool endAlike = plan.Options.DistinctBy(option => (option.Kept.Summary.Revision, option.Kept.Summary.LastWriteMs)).Count() == 1;
        return
        [
            plan.Comparison!.Outcome == CopyOutcome.Branched ? "The timelines have branched: no data set has all writes."
                : endAlike
                    ? "The data sets end with the same write, so only their keys show which one is right. Read them on each dashboard."
                : $"The highest revision is that of {first}, but nothing proves that it has the writes of {others}.",
            "Choose one timeline. The cluster will lack the writes that only another one has, so keep the data that you set aside.",
        ];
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
