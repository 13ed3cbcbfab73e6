using Amazon.S3.Model;

namespace WebEtcd.Node.Backups;

/// <summary>
/// A folder of a bucket. A file is uploaded under its final name, and then <see cref="ReadBack">read back</see>. It appears only when it is
/// complete (<see cref="S3Upload"/>). A temporary name, as in a directory, would cost a copy, since S3 cannot rename.
/// </summary>
internal sealed class S3Place(S3Address folder, S3Settings settings) : IBackupPlace
{
    private readonly S3Calls _calls = new(folder, settings);

    public string Address => folder.ToString();

    public bool RepeatsReads => true;

    private string Prefix => folder.Path.Length == 0 ? "" : folder.Path + "/";

    public string AddressOf(string name) => folder.Inner(name).ToString();

    public IBackupPlace Inner(string name) => new S3Place(folder.Inner(name), settings);

    public IBackupPlace WithPauses(Action<string> remark) => new S3Place(folder, settings with { Pauses = new DownloadPauses(remark) });

    public async Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken cancellation)
    {
        List<StoredFile> files = [];
        ListObjectsV2Request request = new() { BucketName = folder.Bucket, Prefix = Prefix, Delimiter = "/" };
        do
        {
            ListObjectsV2Response page = await _calls.SendAsync(
                (client, timeout) => client.ListObjectsV2Async(request, timeout), S3Deadlines.Request, cancellation);
            files.AddRange((page.S3Objects ?? [])
                .Where(file => file.Key.Length > Prefix.Length && !BackupName.IsSideFile(file.Key[Prefix.Length..]))
                .Select(file => new StoredFile(file.Key[Prefix.Length..], file.Size ?? 0, file.LastModified ?? DateTime.UnixEpoch)));
            request.ContinuationToken = NextTokenOf(page, request.ContinuationToken);
        }
        while (request.ContinuationToken is not null);
        return files;
    }

    public Task SaveAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, Func<Stream, Task>? check, CancellationToken cancellation) =>
        ReadBack.PublishAsync(this, name, () => new S3Upload(CallsOf(name)).SendAsync(content, cancellation), check, cancellation);

    public Task<Stream> OpenAsync(string name, CancellationToken cancellation) => S3Download.OpenAsync(CallsOf(name), cancellation);

    public Task DeleteAsync(string name, CancellationToken cancellation) => DeleteAllAsync([name], cancellation);

    public async Task DeleteAllAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        // Listing versions costs as much as an upload, so it ends with the first file that has none.
        bool hasVersions = true;
        foreach (string name in names)
        {
            hasVersions = await S3Versions.DeleteAsync(CallsOf(name), hasVersions, cancellation);
        }
    }

    public async Task DeleteUnfinishedAsync(Predicate<string> isOwnFile, CancellationToken cancellation)
    {
        ListMultipartUploadsRequest request = new() { BucketName = folder.Bucket, Prefix = Prefix };
        ListMultipartUploadsResponse unfinished;
        try
        {
            unfinished = await _calls.SendAsync(
                (client, timeout) => client.ListMultipartUploadsAsync(request, timeout), S3Deadlines.Request, cancellation);
        }
        catch (IOException)
        {
            // Some stores cannot list unfinished uploads, and some keys lack the permission. A rule of the bucket may delete them later.
            return;
        }

        foreach (MultipartUpload upload in unfinished.MultipartUploads ?? [])
        {
            if (upload.Key.StartsWith(Prefix, StringComparison.Ordinal) && isOwnFile(upload.Key[Prefix.Length..]))
            {
                await S3Upload.AbandonAsync(CallsOf(upload.Key[Prefix.Length..]), upload.UploadId);
            }
        }
    }

    private S3Calls CallsOf(string name) => new(folder.Inner(name), settings);

    /// <summary>Returns null for the last page.</summary>
    /// <exception cref="IOException">The listing would be incomplete.</exception>
    private string? NextTokenOf(ListObjectsV2Response page, string? usedToken)
    {
        // The library takes an empty body or a proxy's web page for an empty folder.
        if (page is { IsTruncated: null, Name: null, KeyCount: null, S3Objects: null or [] })
        {
            throw new IOException($"{Address}: the answer of the store is not a listing.");
        }

        bool hasToken = !string.IsNullOrEmpty(page.NextContinuationToken);
        if (!(page.IsTruncated ?? hasToken))
        {
            return null;
        }

        return hasToken && page.NextContinuationToken != usedToken
            ? page.NextContinuationToken
            : throw new IOException($"{Address}: the store has truncated the listing, and gives no token for the rest.");
    }
}

/// <summary>Deletes files with all their versions. In a bucket with versions, a plain deletion would only hide the file.</summary>
internal static class S3Versions
{
    /// <summary>The id of the only version in a bucket without versions.</summary>
    private const string UnversionedId = "null";

    /// <returns>Whether versions were found.</returns>
    /// <exception cref="IOException">The file was not deleted.</exception>
    public static async Task<bool> DeleteAsync(S3Calls calls, bool mayHaveVersions, CancellationToken cancellation)
    {
        string[] versions = mayHaveVersions ? await FindVersionsAsync(calls, cancellation) : [];
        bool isDeleted = versions.Length > 0;
        foreach (string version in versions)
        {
            try
            {
                await DeleteVersionAsync(calls, version, cancellation);
            }
            catch (IOException)
            {
                // The keys lack the permission to delete versions, or the bucket retains them.
                isDeleted = false;
            }
        }

        if (!isDeleted)
        {
            await DeleteVersionAsync(calls, version: null, cancellation);
        }

        return versions.Length > 0;
    }

    /// <param name="version">Null for a plain deletion.</param>
    private static Task<DeleteObjectResponse> DeleteVersionAsync(S3Calls calls, string? version, CancellationToken cancellation)
    {
        DeleteObjectRequest request = new() { BucketName = calls.Address.Bucket, Key = calls.Address.Path, VersionId = version };
        return calls.SendAsync((client, timeout) => client.DeleteObjectAsync(request, timeout), S3Deadlines.Request, cancellation);
    }

    /// <summary>Returns the ids of all versions of a file; empty for a bucket without versions, and if they cannot be listed.</summary>
    private static async Task<string[]> FindVersionsAsync(S3Calls calls, CancellationToken cancellation)
    {
        // No backup has a name that begins with the name of another backup, so one page contains all versions.
        ListVersionsRequest request = new() { BucketName = calls.Address.Bucket, Prefix = calls.Address.Path };
        try
        {
            ListVersionsResponse response = await calls.SendAsync(
                (client, timeout) => client.ListVersionsAsync(request, timeout), S3Deadlines.Request, cancellation);
            return
            [
                .. (response.Versions ?? [])
                    .Where(version => version.Key == request.Prefix && version.VersionId is { Length: > 0 } and not UnversionedId)
                    .Select(version => version.VersionId),
            ];
        }
        catch (IOException)
        {
            return [];
        }
    }
}
