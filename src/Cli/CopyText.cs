using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>Prints a comparison of copies, and the steps that recover from each candidate. It never calls a copy deletable.</summary>
internal static class CopyText
{
    /// <param name="choice">Null if no copy could be read.</param>
    public static IEnumerable<string> LinesOf(CopyListing listing, CopyChoice? choice)
    {
        List<string> lines = ["", choice is null ? "No copy of the data could be read." : "Copies of the data:"];
        lines.AddRange(listing.Copies.OrderByDescending(copy => copy.Summary.Revision).Select(LineOf));

        List<string> missing = [.. listing.Problems];
        string[] unasked = [.. listing.MemberNames.Except(listing.Copies.Select(copy => copy.Name)).Order(StringComparer.Ordinal)];
        if (unasked.Length > 0)
        {
            missing.Add($"The data of {string.Join(", ", unasked)}, which may be newer. If a disk still exists, name its directory with --data-dir.");
        }

        if (listing.Copies.All(copy => copy.Kind != CopyKind.Backup))
        {
            missing.Add("Backups: none was found. If there are any, name their place with --backup-dir.");
        }

        if (missing.Count > 0)
        {
            lines.Add("Not compared:");
            lines.AddRange(missing.Select(text => $"  {text}"));
        }

        return choice is null ? lines : [.. lines, "", .. Advise(listing, choice)];
    }

    private static string LineOf(DataCopy copy) => $"  {NameOf(copy)}: {copy.Summary.Describe()}"
        + (copy.Summary.LastIndex > copy.AppliedIndex ? $", applied up to {copy.AppliedIndex}" : "")
        + (copy.StoreDiffers ? ", stopped because its store differs" : "");

    private static List<string> Advise(CopyListing listing, CopyChoice choice)
    {
        string newest = NameOf(choice.Newest);
        string rivals = string.Join(" and ", (choice.Outcome == CopyOutcome.Branched ? choice.Branches : choice.Rivals).Select(NameOf));
        if (choice.Outcome == CopyOutcome.Newest)
        {
            string verdict = $"The newest of these copies is {newest}. It has all writes that the others have applied.";
            return choice.Newest switch
            {
                { IsServing: true } => [verdict, "Its cluster serves, so there is nothing to recover from these copies."],
                { Kind: CopyKind.Backup } => [verdict, "To recover from it:", .. StepsOf(listing, choice.Newest)],
                _ =>
                [
                    verdict,
                    "If most members still have their current data, just start them. If they have lost it, or were set back, recover from this copy:",
                    .. StepsOf(listing, choice.Newest),
                ],
            };
        }

        List<string> lines =
        [
            choice.Outcome == CopyOutcome.Branched
                ? $"The histories have branched: {newest} has the highest revision, but does not have all writes of {rivals}."
                : $"The highest revision is that of {newest}, but nothing proves that it has the writes of {rivals}.",
            "Keep all of them, and choose one. The writes that only the others have will be missing from the cluster.",
        ];
        foreach (DataCopy copy in choice.Rivals.Prepend(choice.Newest))
        {
            lines.Add($"To go on with {NameOf(copy)}:");
            lines.AddRange(StepsOf(listing, copy));
        }

        return lines;
    }

    private static IEnumerable<string> StepsOf(CopyListing listing, DataCopy copy)
    {
        const string SetAside = "move the folder 'member' out of its data directory, and the files out of its --wal-dir. Keep them.";
        string[] steps = copy switch
        {
            { IsServing: true } => ["Its cluster serves already. Keep the other copies, and replace each member that has one of them."],
            { Kind: CopyKind.Backup } =>
            [
                "Stop the clients and all members.",
                $"For each member, {SetAside}",
                $"Restore the first member. That prints the commands for the others:\n       {RestoreOf(listing, copy)}",
                "Start the members with their usual flags.",
            ],
            _ =>
            [
                $"Stop all members, also those that cannot be reached from here, and copy {copy.DataDirectory} to a safe place.",
                $"For each other member, {SetAside}",
                $"Start {copy.Name} once like this, where the dots stand for its usual flags:\n       webetcd ... "
                    + CommandText.Of("--name", copy.Name, "--data-dir", copy.DataDirectory, "--force-new-cluster"),
                "If writes fail with 'corrupt cluster', run 'etcdctl alarm disarm'.",
                "Add the other members again, with empty data directories.",
            ],
        };
        return steps.Select((step, number) => $"  {number + 1}. {step}".ReplaceLineEndings());
    }

    private static string RestoreOf(CopyListing listing, DataCopy backup)
    {
        DataCopy? member = listing.Copies.FirstOrDefault(copy => copy.Kind != CopyKind.Backup && copy.RestoreArguments.Length > 0);
        string target = member?.RestoreArguments ?? "--data-dir DIRECTORY --name NAME --initial-advertise-peer-urls URL --initial-cluster NAME=URL,...";
        return $"webetcd snapshot restore {backup.RestoreArguments} {target}";
    }

    private static string NameOf(DataCopy copy) => copy.Kind switch
    {
        CopyKind.Member => $"member {copy.Name}",
        CopyKind.Directory => $"{copy.Name} in {copy.DataDirectory}",
        _ => $"backup {copy.Name}",
    };
}
