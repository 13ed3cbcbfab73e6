namespace WebEtcd.Cli.Folders;

/// <param name="Code">That of the REST API, if the member would refuse the request.</param>
/// <param name="Flag">The flag that would allow it; null if there is none.</param>
internal sealed record Refusal(string Code, string Detail, string? Flag = null);

/// <summary>Words the refusals of a member with the command's flags. The rules are the member's: a dry run marks what they refuse.</summary>
internal static class FolderRefusals
{
    /// <summary>Lists why the command would not write a plan.</summary>
    public static IEnumerable<Refusal> Of(FolderPlan plan, FolderOptions options)
    {
        string[] KeysWith(Func<PlanKey, bool> holds) => [.. plan.Keys.Where(holds).Select(key => key.Name)];

        if (plan.NeedsReplaceAll)
        {
            yield return ReplaceAll(options);
        }

        if (options.Action != FolderAction.Rollback)
        {
            if (!options.RemovesLeases && KeysWith(NeedsLeaseRemoved) is [_, ..] leased)
            {
                yield return Leases(leased);
            }

            if (options.Invalid is null && KeysWith(key => key.Entry.TextOf("breaks").Length > 0) is [_, ..] broken)
            {
                yield return new(
                    "becomes_invalid",
                    $"Valid values would become invalid: {FileProblems.NamesOf(broken)}. Correct the files, "
                    + "or add --invalid keep to leave these keys as they are, or --invalid write to write them too.",
                    "--invalid");
            }
        }

        if (plan.Answer.TextOf("folderFull") is { Length: > 0 } full)
        {
            yield return new("folder_full", full);
        }

        if (options.SkipsQuestion && plan.Untracked.Count > 0)
        {
            yield return new(
                "untracked",
                $"--yes refuses files that git does not track: {FileProblems.NamesOf(plan.Untracked)}. Add them to git, or ignore them. "
                + "If the directory is generated, ignore it as a whole in .gitignore: all its files then count.");
        }

        if (options.Action != FolderAction.Diff && KeysWith(key => key.IsForbidden) is [_, ..] forbidden)
        {
            yield return new(
                "permission_denied", $"You may not write {FileProblems.NamesOf(forbidden)}. Use a login or a token with write permission.");
        }
    }

    /// <summary>Words an error of a member. Texts that name no parameter of the REST API stay as they are.</summary>
    /// <param name="plan">Null if the dry run was refused.</param>
    public static Refusal Of(RefusalException refusal, FolderOptions options, FolderPlan? plan)
    {
        string[] keys = [.. refusal.Problem.ItemsOf("keys").Select(entry => new PlanKey(entry).Name)];
        string names = FileProblems.NamesOf(keys);
        string detail = AnswerText.Escape(refusal.Message).Replace("'replaceAll'", "--replace-all", StringComparison.Ordinal);
        string since = plan is null ? $"--unchanged-since {options.UnchangedSince}" : $"revision {plan.Revision}, which was shown";
        string again = plan is null
            ? "Run 'webetcd diff', review it, and pass its revision to --unchanged-since."
            : "Run the command again to see the new differences.";
        return refusal.Code switch
        {
            "has_lease" => Leases(keys),
            "compacted" or "unknown_time" or "future_revision" or "bad_parameter" when options.Target is not null && plan is null =>
                new(refusal.Code, $"--to {options.Target}: {detail.Replace("The parameter 'revision' is invalid: ", "", StringComparison.Ordinal)}"),
            "changed" or "keys_skipped" => new(refusal.Code, $"Keys have changed since {since}: {names}. {again}"),
            "compacted" => new(refusal.Code, $"The history has been compacted since {since}, so later changes cannot be ruled out. {again}"),
            "future_revision" => new(refusal.Code, $"This cluster has not reached {since}. {again}"),
            "bad_parameter" => new(refusal.Code, $"{detail} The member may run an earlier release than this command."),
            "too_large" or "bad_file" => new(refusal.Code, $"The member refuses the directory, which is sent as one file. {detail}"),
            _ => new(refusal.Code, detail),
        };
    }

    /// <summary>A key of a file is listed as leased only if it belongs to a lock.</summary>
    private static bool NeedsLeaseRemoved(PlanKey key) => key.Entry.IsSet("hasLease") || key is { Action: "leased", IsSpared: false };

    private static Refusal Leases(string[] keys) => new(
        "has_lease",
        $"Keys of files have a lease, and would be deleted when it ends: {FileProblems.NamesOf(keys)}. Remove the files, "
        + "or add --remove-leases to write the keys without their leases. The key of a lock or an election is never written.",
        "--remove-leases");

    private static Refusal ReplaceAll(FolderOptions options) => options.Action == FolderAction.Rollback
        ? new(
            "not_found",
            $"{options.Folder} had no keys at that moment. Check the folder and --to. To delete the keys that it has now, add --replace-all.",
            "--replace-all")
        : new(
            "not_possible",
            $"No file of {options.Directory} exists as a key of {options.Folder}, so the directory or the folder may be wrong. "
            + "If all keys are really to be replaced, add --replace-all.",
            "--replace-all");
}
