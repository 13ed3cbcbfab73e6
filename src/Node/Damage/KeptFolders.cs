using WebEtcd.Node.Options;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Damage;

/// <summary>Finds the folders to which the steps of a plan have set data aside. Thread-safe.</summary>
internal sealed class KeptFolders(NodeOptions options)
{
    public const string Prefix = $"member.{RecoverySteps.KeptLabel}";

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private Task<string[]>? _search;

    public static string[] In(string dataDirectory) => [.. Directory.EnumerateDirectories(dataDirectory, $"{Prefix}*").Order(StringComparer.Ordinal)];

    /// <summary>Adds those of the running member. A disk that hangs holds one thread, and not the answer.</summary>
    public async Task<CopyListing> AddToAsync(CopyListing listing, CancellationToken cancellation)
    {
        Task<string[]> search;
        lock (_gate)
        {
            search = _search = _search is { IsCompleted: false }
                ? _search
                : LongWork.RunAsync(() => In(Path.GetFullPath(options.Storage.DataDir)), CancellationToken.None);
        }

        try
        {
            return listing with { KeptFolders = await search.WaitAsync(MaxWait, cancellation) };
        }
        catch (Exception error) when (error is TimeoutException or IOException or UnauthorizedAccessException)
        {
            string problem = $"{options.Member.Name} could not search its data directory for {Prefix}-* folders: {error.Message}";
            return listing with { Problems = [.. listing.Problems, problem] };
        }
    }
}
