using System.Text.Json;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Folders;

/// <summary>The import or the restore that a command sends, first as a dry run.</summary>
/// <param name="source">Null for a rollback.</param>
internal sealed class FolderRequest(FolderOptions options, SourceDirectory? source)
{
    /// <summary>Returns the plan. If it needs --replace-all, that is the plan which the flag would allow.</summary>
    public async Task<FolderPlan> PlanAsync(EndpointLoop members, CancellationToken cancellation)
    {
        Task<JsonElement> DryRunAsync(bool replacesAll)
        {
            string target = TargetOf(options.Target, options.UnchangedSince, replacesAll) + "&dryRun";
            return members.SendAsync((remote, attempt) => remote.PostAsync(target, Body, note: null, attempt), cancellation);
        }

        try
        {
            return new FolderPlan(await DryRunAsync(options.ReplacesAll), source, needsReplaceAll: false);
        }
        catch (RefusalException refusal) when (!options.ReplacesAll && refusal.Code == (source is null ? "not_found" : "not_possible"))
        {
            // These codes have other causes too. Those refuse the second dry run as well.
            return new FolderPlan(await DryRunAsync(replacesAll: true), source, needsReplaceAll: true);
        }
    }

    /// <summary>Writes the keys of the plan, and no others. It can be repeated, and then writes what is missing.</summary>
    public Task<JsonElement> WriteAsync(RestRemote remote, FolderPlan plan, CancellationToken cancellation)
    {
        // A relative time would now mean another revision.
        string? revision = plan.RestoredRevision is { } restored ? Units.Ordinal(restored) : null;
        return remote.PostAsync(TargetOf(revision, plan.Revision, options.ReplacesAll), Body, options.Note, cancellation);
    }

    private byte[] Body => source?.Zip ?? "{}"u8.ToArray();

    private string TargetOf(string? revision, long? unchangedSince, bool replacesAll)
    {
        (string Name, string? Value)[] own = source is null
            ? [("revision", revision)]
            :
            [
                ("format", "zip"), ("from", ""), ("overwrite", "true"), ("prune", "true"),
                ("invalid", options.Invalid), ("leased", options.RemovesLeases ? "remove" : null),
            ];

        // In the path, a proxy might change the slashes and dots of the folder.
        return RestRemote.TargetOf(
            source is null ? "restore" : "import",
            [
                ("key", options.Folder),
                .. own,
                ("unchangedSince", unchangedSince is { } since ? Units.Ordinal(since) : null),
                ("replaceAll", replacesAll ? "true" : null),
            ]);
    }
}
