using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>
/// The parameters that guard a bulk operation. A page runs the plan that its user has seen, but a request makes its plan anew.
/// So these checks stand in for the user's look at it.
/// </summary>
internal sealed class RunGuards
{
    private const int MaxNamedKeys = 5;

    private readonly RestCall _call;
    private readonly long? _since;
    private readonly string? _invalid;

    /// <exception cref="ProblemException">A parameter is invalid.</exception>
    public RunGuards(RestCall call)
    {
        _call = call;
        _since = call.Query.GetNumber(UnchangedSince.Name, 1, long.MaxValue);
        _invalid = call.Query.GetText(Invalid.Name);
        if (_invalid is not null && !Invalid.Values.Contains(_invalid))
        {
            throw QueryParameters.Invalid(Invalid.Name, "must be keep or write");
        }
    }

    public static RestParameter UnchangedSince { get; } = RestParameter.Number(
        ConditionalHeaders.RunParameter,
        "The 'revision' of the dry run. If a key to write or delete has changed since, responds with 412 and writes nothing. "
            + "If one changes during the request, it is skipped, and the status is 409.").Within(1);

    public static RestParameter Invalid { get; } = RestParameter.Choice(
        "invalid", "What to do with valid values that would become invalid. Without it, they stop the whole request.", "keep", "write");

    /// <summary>Returns the plan to run, or to show.</summary>
    /// <exception cref="ProblemException">A key has changed, a value would become invalid, or a folder would be full.</exception>
    public async Task<BulkPlan> CheckAsync(IKeyValueService keys, RunService runs, BulkPlan plan, bool isDryRun)
    {
        if (_invalid == "keep")
        {
            plan = plan.With([.. plan.Keys.Select(key => key is { IsPut: true, Breaks: not null } ? key with { Change = PlannedChange.Kept } : key)]);
        }

        if (_since is { } since && await FindChangedAsync(keys, plan, since) is { Count: > 0 } changed)
        {
            string detail = $"Nothing was written, because {Units.Plural(changed.Count, "key has", "keys have")} changed since revision {since}: "
                + $"{NamesOf(changed)}. Repeat the dry run, review it, and pass its 'revision'.";
            throw new ProblemException(new Problem(412, "changed", detail) { Keys = BodiesOf(changed, "changedSince") });
        }

        if (_invalid is null && !isDryRun && plan.Writes.FirstOrDefault(static key => key.Breaks is not null) is { } broken)
        {
            throw new ProblemException(
                409,
                "becomes_invalid",
                $"{KeyText.Format(broken.Key)} would {(broken.IsUnchecked ? "be too long to check as" : "no longer be valid")} "
                + $"{SyntaxLanguage.Name(broken.Breaks!.Value)}, so nothing was written. "
                + "dryRun lists all such keys. Add invalid=keep to leave them out, or invalid=write to write them too.");
        }

        if (!isDryRun && runs.FindFullFolder(plan) is { } full)
        {
            throw new ProblemException(507, "folder_full", $"Nothing was written. {full}");
        }

        return plan;
    }

    /// <param name="run">It has ended; null for a dry run.</param>
    /// <exception cref="ProblemException">The caller has asked for unchanged keys, and one has changed after the check.</exception>
    public void RequireNoneSkipped(BulkRunner? run)
    {
        if (_since is null || run is not { SkippedKeys: { Count: > 0 } skipped })
        {
            return;
        }

        string written = run.Progress.Done == 0
            ? "Nothing was written. Repeat the dry run."
            : $"{Units.Plural(run.Progress.Done, "other key was", "other keys were")} written. "
                + $"Repeat the dry run, or undo them with POST {UndecodedPath.Root}/runs/{run.Mark}/undo.";
        string detail = $"{Units.Plural(skipped.Count, "key has changed during the request, and was", "keys have changed during the request, and were")} "
            + $"skipped: {NamesOf(skipped)}. {written}";
        throw new ProblemException(new Problem(409, "keys_skipped", detail)
        {
            Revisions = run.Progress.Done > 0 ? run.Revisions : null,
            Run = run.Mark?.ToString(),
            Keys = BodiesOf(skipped, "skipped"),
        });
    }

    private static string NamesOf(IReadOnlyList<byte[]> keys) =>
        string.Join(", ", keys.Take(MaxNamedKeys).Select(static key => KeyText.Format(key))) + (keys.Count > MaxNamedKeys ? " and others" : "");

    private static IEnumerable<RestoredKeyBody> BodiesOf(IEnumerable<byte[]> keys, string action) =>
        keys.Select(key => new RestoredKeyBody(key, action));

    /// <summary>An existing key has the revision of its last change. A deleted one has none, so only keys to create need the history.</summary>
    private async Task<List<byte[]>> FindChangedAsync(IKeyValueService keys, BulkPlan plan, long since)
    {
        // The plan of a file without keys has read nothing.
        if (since > plan.Revision && plan.Revision > 0)
        {
            throw new ProblemException(
                400, "future_revision", $"The store is at revision {plan.Revision}, before {since}. Pass the 'revision' of a dry run on this cluster.");
        }

        // No key can have been deleted since the revision of the plan itself.
        byte[][] created = since == plan.Revision ? [] : [.. plan.Writes.Where(static key => key.ModRevision == 0).Select(static key => key.Key)];
        try
        {
            List<KeyValue?> earlier = await new KeyReader(keys, since).ReadAsync(created, static _ => new KeyValue(), _call.Context);
            HashSet<byte[]> deleted = [.. created.Where((_, i) => earlier[i] is not null)];
            return [.. plan.Writes.Where(key => key.ModRevision > since || deleted.Contains(key.Key)).Select(static key => key.Key)];
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.Compacted)
        {
            throw new ProblemException(
                410,
                "compacted",
                $"Revision {since} has been compacted, so it is unknown whether a key to create, such as {KeyText.Format(created[0])}, "
                + "was deleted since. Nothing was written. Repeat the dry run, and pass its 'revision'.");
        }
    }
}
