using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>The errors of bulk operations, in the words of the REST API.</summary>
internal static class RunProblems
{
    private const int MaxNamedKeys = 5;

    public static Problem Of(RunRefusal refusal) => refusal switch
    {
        RunRefusal.Changed(long since, var keys) => new(
            412,
            "changed",
            $"Nothing was written, because {Units.Plural(keys.Count, "key has", "keys have")} changed since revision {since}: "
            + $"{NamesOf([.. keys.Select(static key => key.Key)])}. Repeat the dry run, review it, and pass its 'revision'.")
        {
            Keys = [.. keys.Select(static key => RunKeyBody.Of(key.Key, KeyAction.ChangedSince))],
        },
        RunRefusal.FutureRevision(long since, long revision) => new(
            400, "future_revision", $"The store is at revision {revision}, before {since}. Pass the 'revision' of a dry run on this cluster."),
        RunRefusal.Compacted(long since, byte[] key) => new(
            410,
            "compacted",
            $"Revision {since} has been compacted, so it is unknown whether a key to create, such as {KeyText.Format(key)}, "
            + "was deleted since. Nothing was written. Repeat the dry run, and pass its 'revision'."),
        RunRefusal.HasLease(var keys) => new(
            409,
            "has_lease",
            $"Nothing was written, because {Units.Plural(keys.Count, "key of the file has a lease", "keys of the file have a lease")}, "
            + $"and would be deleted when it ends: {NamesOf([.. keys.Select(static key => key.Key)])}. "
            + "Remove such keys from the file, or add leased=remove to write them without their leases."
            + (keys.Any(static key => key.IsLock) ? " The key of a lock or an election is never written." : ""))
        {
            Keys = [.. keys.Select(static key => new RunKeyBody(key with { Value = null }, RunKeyBody.ActionOf(key.Change)))],
        },
        RunRefusal.BecomesInvalid(PlannedKey broken) => new(
            409,
            "becomes_invalid",
            $"{KeyText.Format(broken.Key)} would {(broken.IsUnchecked ? "be too long to check as" : "no longer be valid")} "
            + $"{SyntaxLanguage.Name(broken.Breaks!.Value)}, so nothing was written. "
            + "dryRun lists all such keys. Add invalid=keep to leave them out, or invalid=write to write them too."),
    };

    /// <summary>Returns null for a run that has ended without an error.</summary>
    /// <param name="refusesSkipped">The caller has asked for unchanged keys.</param>
    public static Problem? Of(BulkRunner run, string action, bool refusesSkipped)
    {
        Problem? problem = run.Failure is { } failure ? OfFailure(failure, run.Progress.Done, action, run.FailureText)
            : refusesSkipped && run.SkippedKeys.Count > 0 ? OfSkipped(run)
            : null;
        return problem is not null && run.Progress.Done > 0 ? problem with { Revisions = run.Revisions, Run = run.Mark?.ToString() } : problem;
    }

    /// <summary>The answer to a run that has ended early. Status 429 would mean that it had no effect.</summary>
    /// <param name="text">Replaces the usual text of the failure.</param>
    public static Problem OfFailure(EtcdError failure, int writtenKeys, string action, string? text = null)
    {
        Problem problem = ServiceProblems.Of(failure);
        if (problem.Status == StatusCodes.Status429TooManyRequests && writtenKeys > 0)
        {
            problem = ServiceProblems.Of(failure with { Code = StatusCode.Unavailable });
        }

        return problem with { Detail = $"The {action} ended after {writtenKeys} keys. {text ?? problem.Detail}" };
    }

    private static Problem OfSkipped(BulkRunner run)
    {
        IReadOnlyList<byte[]> skipped = run.SkippedKeys;
        string written = run.Progress.Done == 0
            ? "Nothing was written. Repeat the dry run."
            : $"{Units.Plural(run.Progress.Done, "other key was", "other keys were")} written. "
                + $"Repeat the dry run, or undo them with POST {UndecodedPath.Root}/runs/{run.Mark}/undo.";
        string count = Units.Plural(skipped.Count, "key has changed during the request, and was", "keys have changed during the request, and were");
        return new Problem(409, "keys_skipped", $"{count} skipped: {NamesOf(skipped)}. {written}")
        {
            Run = run.Mark?.ToString(),
            Keys = skipped.Select(static key => RunKeyBody.Of(key, KeyAction.Skipped)),
        };
    }

    private static string NamesOf(IReadOnlyList<byte[]> keys) =>
        string.Join(", ", keys.Take(MaxNamedKeys).Select(static key => KeyText.Format(key))) + (keys.Count > MaxNamedKeys ? " and others" : "");
}
