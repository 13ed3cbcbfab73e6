using System.Security.Cryptography;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Restores;

/// <param name="IsRestorable">Whether any moment of any chain can be restored. Files that were not checked count by their names.</param>
/// <param name="Failure">Why the files of the scope cannot be relied on; null if all were read and are intact.</param>
internal sealed record ChainReport(string Text, bool IsRestorable, string? Failure = null);

internal enum CheckScope
{
    /// <summary>The files that <c>--at latest</c> needs.</summary>
    Latest,

    /// <summary>Those first, and then all others.</summary>
    All,
}

/// <summary>Reads the files of continuous backups for <c>snapshot list</c>, since a name does not show that its file is damaged.</summary>
/// <param name="maxTime">Files that are not read within this time count by their names, and the list says so.</param>
internal sealed class ChainCheck(ChainStore store, BackupKey? key, TimeSpan maxTime)
{
    private const int MaxNamedFiles = 10;
    private const int MaxListings = 3;
    private const int HashBytes = SHA256.HashSizeInBytes;

    /// <summary>The problem of each file that was read; null if it is intact. A later listing does not read these files again.</summary>
    private readonly Dictionary<ChainFile, string?> _results = [];

    /// <summary>The chains of which the key has decrypted a file.</summary>
    private readonly HashSet<ulong> _decryptedChains = [];

    /// <summary>The files of the current listing that do not exist, with the message for each.</summary>
    private readonly Dictionary<ChainFile, string> _missing = [];

    /// <summary>The beginning of the name of the chain to check; empty for all.</summary>
    public string Chain { get; init; } = "";

    public CheckScope Scope { get; init; } = CheckScope.All;

    /// <param name="listAsync">Called again if a listed file is missing, since a running cluster may have merged it into a new one.</param>
    /// <exception cref="IOException">The place has no such chain.</exception>
    public async Task<ChainReport> RunAsync(Func<Task<PlaceListing>> listAsync, CancellationToken cancellation)
    {
        PlaceListing place = await listAsync();
        using var timeout = new CancellationTokenSource(maxTime);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        for (int listing = 1; ; listing++)
        {
            _missing.Clear();
            IReadOnlyList<BackupChain> chains = place.FindChains(Chain, store.Place.Address);
            LatestChoice latest = new RestoreRules().ChooseLatest(place, chains, founders: null);
            await ReadAsync(FilesToRead(chains, latest), deadline.Token);
            cancellation.ThrowIfCancellationRequested();
            if (_missing.Count == 0 || listing == MaxListings)
            {
                return Report(await place.WithKeyCountsAsync(store, key, cancellation), chains, latest);
            }

            place = await listAsync();
        }
    }

    /// <summary>The files of the last state that a chain can restore, its full backup first.</summary>
    private static IEnumerable<ChainFile> FilesOfEnd(BackupChain chain) =>
        chain.Periods is [.., { } last] && RestorePlan.ToEndOf(last) is { } plan ? plan.Pieces.Prepend(plan.Base) : [];

    /// <summary>In the order of their worth. A damaged full backup costs more moments than a damaged piece.</summary>
    private IEnumerable<ChainFile> FilesToRead(IReadOnlyList<BackupChain> chains, LatestChoice latest)
    {
        IEnumerable<ChainFile> files = Scope == CheckScope.Latest
            ? FilesOfEnd(latest.Chain)
            : chains.SelectMany(FilesOfEnd).Concat(chains.SelectMany(static chain => chain.Files).OrderBy(static file => file.Backup is null));
        return files.Distinct().Where(file => !file.IsEncrypted || key is not null);
    }

    private async Task ReadAsync(IEnumerable<ChainFile> files, CancellationToken deadline)
    {
        try
        {
            foreach (ChainFile file in files.Where(file => !_results.ContainsKey(file)).TakeWhile(_ => !deadline.IsCancellationRequested))
            {
                await CheckAsync(file, deadline);
            }
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            // The report counts the files that were not read.
        }
    }

    private string? ProblemOf(ChainFile file) => _results.GetValueOrDefault(file) ?? _missing.GetValueOrDefault(file);

    private bool IsChecked(ChainFile file) => _results.ContainsKey(file) || _missing.ContainsKey(file);

    private ChainReport Report(PlaceListing place, IReadOnlyList<BackupChain> chains, LatestChoice latest)
    {
        string? obstacle = FindObstacle(latest);
        List<string> lines = [$"--at latest: {obstacle ?? $"chain {latest.Chain.Name} at {latest.Chain.End}; its files are intact"}"];
        if (RestoreRules.FindNewerBackup(place, latest.Chain) is { } newer)
        {
            lines.Add($"  the full backup {newer} is newer");
        }

        List<ChainReport> reports = [];
        foreach (BackupChain chain in chains)
        {
            reports.Add(Report(place, chain));
            lines.Add(reports[^1].Text);
            if (PlaceText.DescribeHoleBefore(chain, chains) is { } hole)
            {
                lines.Add(hole);
            }
        }

        if (Chain.Length == 0 && PlaceText.DescribeOtherBackups(place) is { Length: > 0 } others)
        {
            lines.Add(others);
        }

        string? ofChains = Scope == CheckScope.All ? reports.Select(static report => report.Failure).FirstOrDefault(static text => text is not null) : null;
        string? failure = obstacle is null ? ofChains : $"--at latest {obstacle}";
        return new ChainReport(string.Join('\n', lines), reports.Exists(static report => report.IsRestorable), failure);
    }

    /// <summary>Why <c>--at latest</c> fails or may fail; null if it works.</summary>
    private string? FindObstacle(LatestChoice latest) => latest.Outcome switch
    {
        LatestOutcome.Unclear => "needs --chain, since several clusters have saved changes here",
        LatestOutcome.Incomplete => "fails, since a file is missing",
        _ when FilesOfEnd(latest.Chain).Any(file => ProblemOf(file) is not null) => "fails, since a file cannot be read",
        _ when !FilesOfEnd(latest.Chain).All(IsChecked) => $"takes chain {latest.Chain.Name}, whose files were not all checked",
        _ => null,
    };

    private ChainReport Report(PlaceListing place, BackupChain chain)
    {
        string byNames = PlaceText.Describe(place, chain, chain.Periods);
        string notChecked = $"chain {chain.Name} was not checked";
        if (chain.Last.IsEncrypted && key is null)
        {
            return new ChainReport($"{byNames}\n  not checked for damage: give the key with --key-file", chain.Periods.Count > 0, notChecked);
        }

        // Each chain of a place may have another key.
        ChainFile[] files = [.. chain.Files];
        string[] problems = [.. files.Select(ProblemOf).OfType<string>()];
        if (chain.Last.IsEncrypted && !_decryptedChains.Contains(chain.Id) && problems.Length > 0)
        {
            return new ChainReport($"{byNames}\n  not checked for damage: {problems[0]}", IsRestorable: false, notChecked);
        }

        IReadOnlyList<CoveredPeriod> periods = chain.PeriodsWithout(file => ProblemOf(file) is not null);
        List<string> lines = [PlaceText.Describe(place, chain, periods)];
        lines.AddRange(problems.Take(MaxNamedFiles).Select(static problem => $"  left out: {problem}"));
        if (problems.Length > 0)
        {
            lines.Add($"  files left out: {problems.Length}. Replace damaged ones or move them away, or a restore may still choose them");
        }

        int uncheckedCount = files.Count(file => !IsChecked(file));
        if (uncheckedCount > 0)
        {
            string limit = maxTime == Timeout.InfiniteTimeSpan ? "" : $" within {maxTime.TotalSeconds:0} s";
            lines.Add($"  not checked for damage{limit}: {uncheckedCount} of {files.Length} files; --check all reads them");
        }

        string? failure = problems.Length > 0 ? $"files of chain {chain.Name} are damaged"
            : !RestoreRules.IsCompleteToItsEnd(chain, periods) || periods.Count > 1 ? $"chain {chain.Name} has a gap"
            : uncheckedCount > 0 ? notChecked
            : null;
        return new ChainReport(string.Join('\n', lines), periods.Count > 0, failure);
    }

    private async Task CheckAsync(ChainFile file, CancellationToken cancellation)
    {
        try
        {
            _results[file] = await ReadAsync(file, cancellation);
        }
        catch (FileNotFoundException error)
        {
            _missing[file] = error.Message;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            cancellation.ThrowIfCancellationRequested();
            _results[file] = error.Message;
        }
    }

    /// <summary>Reads a file, and for a base also its full backup. Returns a problem of that backup, or null.</summary>
    private async Task<string?> ReadAsync(ChainFile file, CancellationToken cancellation)
    {
        BackupKey? fileKey = file.IsEncrypted ? key : null;
        PieceHeader? header = null;
        await foreach (PieceFrame frame in store.ReadAsync(file, fileKey, cancellation))
        {
            header ??= PieceHeader.Parser.ParseFrom(frame.Message.Span);
            _decryptedChains.Add(file.Chain);
        }

        return file.Backup is { } name && !await HasHashAsync(name, header!.BackupSha256.ToByteArray(), fileKey, cancellation)
            ? $"{store.Place.AddressOf(name)} is damaged, or is not the full backup that the changes continue."
            : null;
    }

    /// <summary>Whether a full backup has this hash, and ends with it. Needs no temporary copy.</summary>
    private async Task<bool> HasHashAsync(string name, byte[] expected, BackupKey? fileKey, CancellationToken cancellation)
    {
        await using Stream stored = await store.Place.OpenAsync(name, cancellation);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        byte[] buffer = new byte[HashBytes + BackupCipher.ChunkBytes];
        int heldBytes = 0;
        await foreach (ReadOnlyMemory<byte> part in new StoredBackup(store.Place.AddressOf(name), fileKey).ReadAsync(stored, cancellation))
        {
            // The last bytes so far may be the hash, so they are held back.
            part.CopyTo(buffer.AsMemory(heldBytes));
            int hashedBytes = Math.Max(0, heldBytes + part.Length - HashBytes);
            hash.AppendData(buffer, 0, hashedBytes);
            heldBytes += part.Length - hashedBytes;
            buffer.AsSpan(hashedBytes, heldBytes).CopyTo(buffer);
        }

        return buffer.AsSpan(0, heldBytes).SequenceEqual(expected) && hash.GetHashAndReset().AsSpan().SequenceEqual(expected);
    }
}
