using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using System.Xml;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace WebEtcd.Node.Backups;

/// <summary>
/// A folder of a bucket. A file is uploaded under its final name, and then <see cref="ReadBack">read back</see>. It appears only when it is
/// complete (<see cref="S3Upload"/>). A temporary name, as in a directory, would cost a copy, since S3 cannot rename.
/// </summary>
internal sealed class S3Place(S3Address folder, S3Settings settings) : IBackupPlace
{
    /// <summary>Timeout for deleting an unfinished file, after a failure or at the end of the process.</summary>
    internal static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Timeout for requests other than uploads and downloads.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly S3Calls _calls = new(folder);

    public string Address => folder.ToString();

    private string Prefix => folder.Path.Length == 0 ? "" : folder.Path + "/";

    public string AddressOf(string name) => folder.Inner(name).ToString();

    public IBackupPlace Inner(string name) => new S3Place(folder.Inner(name), settings);

    public async Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken cancellation)
    {
        using AmazonS3Client client = S3Connection.Open(settings, folder.Bucket);
        List<StoredFile> files = [];
        ListObjectsV2Request request = new() { BucketName = folder.Bucket, Prefix = Prefix, Delimiter = "/" };
        while (true)
        {
            ListObjectsV2Response page = await CallWithTimeoutAsync(timeout => client.ListObjectsV2Async(request, timeout), cancellation);
            files.AddRange((page.S3Objects ?? []).Where(file => file.Key.Length > Prefix.Length).Select(file => new StoredFile(file.Key[Prefix.Length..], file.Size ?? 0, file.LastModified ?? default)));
            if (NextTokenOf(page, request.ContinuationToken) is not { } token)
            {
                return files;
            }

            request.ContinuationToken = token;
        }
    }

    public async Task SaveAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, Func<Stream, Task>? check, CancellationToken cancellation)
    {
        S3Address file = folder.Inner(name);
        using AmazonS3Client client = S3Connection.Open(settings, folder.Bucket);
        var upload = new S3Upload(client, new S3Calls(file), file);
        await ReadBack.PublishAsync(this, name, () => upload.SendAsync(content, cancellation), check, cancellation);
    }

    public async Task<Stream> OpenAsync(string name, CancellationToken cancellation)
    {
        using AmazonS3Client client = S3Connection.Open(settings, folder.Bucket);
        return await OpenAsync(client, folder.Inner(name), cancellation);
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) => DeleteAllAsync([name], cancellation);

    public async Task DeleteAllAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        using AmazonS3Client client = S3Connection.Open(settings, folder.Bucket);

        // Listing versions costs as much as an upload, so it ends with the first file that has none.
        bool hasVersions = true;
        foreach (string name in names)
        {
            hasVersions = await S3Versions.DeleteAsync(client, folder.Inner(name), RequestTimeout, hasVersions, cancellation);
        }
    }

    public async Task DeleteUnfinishedAsync(Predicate<string> isOwnFile, CancellationToken cancellation)
    {
        using AmazonS3Client client = S3Connection.Open(settings, folder.Bucket);
        ListMultipartUploadsResponse unfinished;
        try
        {
            unfinished = await CallWithTimeoutAsync(timeout => client.ListMultipartUploadsAsync(new ListMultipartUploadsRequest { BucketName = folder.Bucket, Prefix = Prefix }, timeout), cancellation);
        }
        catch (IOException)
        {
            // Some stores cannot list unfinished uploads, and some keys lack the permission. The store or a rule of the bucket deletes these uploads later.
            return;
        }

        foreach (MultipartUpload upload in (unfinished.MultipartUploads ?? []).Where(upload => upload.Key.StartsWith(Prefix, StringComparison.Ordinal) && isOwnFile(upload.Key[Prefix.Length..])))
        {
            await S3Upload.AbandonAsync(client, _calls, folder with { Path = upload.Key }, upload.UploadId);
        }
    }

    private static async Task<Stream> OpenAsync(AmazonS3Client client, S3Address file, CancellationToken cancellation)
    {
        // Without a range, the library would compare the ETag with a checksum of the file, but not every store uses a checksum as ETag. Backups have their own checksum.
        GetObjectRequest request = new() { BucketName = file.Bucket, Key = file.Path, ByteRange = new ByteRange("bytes=0-") };
        return (await new S3Calls(file).CallAsync(client.GetObjectAsync(request, cancellation), cancellation)).ResponseStream;
    }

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

    private async Task<T> CallWithTimeoutAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(RequestTimeout);
        return await _calls.CallAsync(call(timeout.Token), cancellation);
    }
}

/// <summary>
/// Uploads a file of unknown length, with one part of it in memory. The file appears in the bucket only when it is complete: the store verifies the checksum of each
/// part, and joins the parts in one step.
/// </summary>
internal sealed class S3Upload(AmazonS3Client client, S3Calls calls, S3Address address)
{
    /// <summary>A store accepts 10,000 parts, so a backup may have 156 GiB.</summary>
    private const int PartBytes = 16 << 20;

    private readonly List<PartETag> _parts = [];
    private string? _uploadId;

    public async Task SendAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> content, CancellationToken cancellation)
    {
        try
        {
            await foreach ((ReadOnlyMemory<byte> part, bool isLast) in Chunks.OfAsync(content, PartBytes, cancellation))
            {
                await (isLast ? FinishAsync(part, cancellation) : SendPartAsync(part, cancellation));
            }
        }
        catch when (_uploadId is not null)
        {
            await AbandonAsync(client, calls, address, _uploadId);
            throw;
        }
    }

    /// <summary>Deletes the parts of an unfinished upload. If the store does not answer, the next backup deletes them.</summary>
    public static async Task AbandonAsync(AmazonS3Client client, S3Calls calls, S3Address address, string id)
    {
        using CancellationTokenSource timeout = new(S3Place.CleanupTimeout);
        try
        {
            await calls.CallAsync(client.AbortMultipartUploadAsync(new AbortMultipartUploadRequest { BucketName = address.Bucket, Key = address.Path, UploadId = id }, timeout.Token), CancellationToken.None);
        }
        catch (IOException)
        {
            // The caller reports the first error.
        }
    }

    private async Task SendPartAsync(ReadOnlyMemory<byte> part, CancellationToken cancellation)
    {
        _uploadId ??= (await calls.CallAsync(client.InitiateMultipartUploadAsync(new InitiateMultipartUploadRequest { BucketName = address.Bucket, Key = address.Path }, cancellation), cancellation)).UploadId;
        UploadPartRequest request = new()
        {
            BucketName = address.Bucket,
            Key = address.Path,
            UploadId = _uploadId,
            PartNumber = _parts.Count + 1,
            PartSize = part.Length,
            InputStream = StreamOf(part),
            MD5Digest = ChecksumOf(part),
            UseChunkEncoding = false,
        };
        _parts.Add(new PartETag(request.PartNumber.Value, (await calls.CallAsync(client.UploadPartAsync(request, cancellation), cancellation)).ETag));
    }

    private async Task FinishAsync(ReadOnlyMemory<byte> lastPart, CancellationToken cancellation)
    {
        if (_uploadId is null)
        {
            PutObjectRequest upload = new()
            {
                BucketName = address.Bucket,
                Key = address.Path,
                InputStream = StreamOf(lastPart),
                MD5Digest = ChecksumOf(lastPart),
                UseChunkEncoding = false,
            };
            await calls.CallAsync(client.PutObjectAsync(upload, cancellation), cancellation);
            return;
        }

        await SendPartAsync(lastPart, cancellation);
        CompleteMultipartUploadRequest completion = new() { BucketName = address.Bucket, Key = address.Path, UploadId = _uploadId, PartETags = _parts };
        await calls.CallAsync(client.CompleteMultipartUploadAsync(completion, cancellation), cancellation);
    }

    private static MemoryStream StreamOf(ReadOnlyMemory<byte> part) =>
        System.Runtime.InteropServices.MemoryMarshal.TryGetArray(part, out ArraySegment<byte> bytes) ? new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false) : new MemoryStream(part.ToArray());

    /// <summary>Returns the MD5 of a part, since all stores support MD5, and buckets with a retention period require it.</summary>
    [SuppressMessage("Security", "CA5351", Justification = "It only detects transmission errors; encryption authenticates the content.")]
    private static string ChecksumOf(ReadOnlyMemory<byte> part) => Convert.ToBase64String(MD5.HashData(part.Span));
}

/// <summary>
/// Deletes files with all their versions. In a bucket with versions, a plain deletion would only hide the file.
/// </summary>
internal static class S3Versions
{
    /// <summary>The id of the only version in a bucket without versions.</summary>
    private const string UnversionedId = "null";

    /// <param name="timeout">Timeout for all requests together.</param>
    /// <returns>Whether versions were found.</returns>
    /// <exception cref="IOException">The file was not deleted.</exception>
    public static async Task<bool> DeleteAsync(
        AmazonS3Client client, S3Address file, TimeSpan timeout, bool mayHaveVersions, CancellationToken cancellation)
    {
        S3Calls calls = new(file);
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeoutSource.CancelAfter(timeout);
        string[] versions = mayHaveVersions ? await FindVersionsAsync(client, calls, file, timeoutSource.Token, cancellation) : [];
        bool isDeleted = versions.Length > 0;
        foreach (string version in versions)
        {
            try
            {
                await calls.CallAsync(client.DeleteObjectAsync(new DeleteObjectRequest { BucketName = file.Bucket, Key = file.Path, VersionId = version }, timeoutSource.Token), cancellation);
            }
            catch (IOException)
            {
                // The keys lack the permission to delete versions, or the bucket retains them.
                isDeleted = false;
            }
        }

        if (!isDeleted)
        {
            await calls.CallAsync(client.DeleteObjectAsync(new DeleteObjectRequest { BucketName = file.Bucket, Key = file.Path }, timeoutSource.Token), cancellation);
        }

        return versions.Length > 0;
    }

    /// <summary>Returns the ids of all versions of a file; empty for a bucket without versions, and if the versions cannot be listed.</summary>
    private static async Task<string[]> FindVersionsAsync(AmazonS3Client client, S3Calls calls, S3Address file, CancellationToken timeout, CancellationToken cancellation)
    {
        try
        {
            // No backup has a name that begins with the name of another backup, so one page contains all versions.
            ListVersionsResponse response = await calls.CallAsync(client.ListVersionsAsync(new ListVersionsRequest { BucketName = file.Bucket, Prefix = file.Path }, timeout), cancellation);
            return [.. (response.Versions ?? []).Where(version => version.Key == file.Path && version.VersionId is { Length: > 0 } and not UnversionedId).Select(version => version.VersionId)];
        }
        catch (IOException)
        {
            return [];
        }
    }
}

/// <summary>Converts errors of an S3 store. The store's own messages are not used, since they may quote the signed request.</summary>
/// <param name="address">The address of the file or folder, for error messages.</param>
internal sealed class S3Calls(S3Address address)
{
    private const string NoBucket = "NoSuchBucket";
    private const int MaxCodeCharacters = 50;

    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    /// <exception cref="IOException">The store refuses the request, or does not answer.</exception>
    public async Task<T> CallAsync<T>(Task<T> call, CancellationToken cancellation)
    {
        try
        {
            return await call;
        }
        catch (AmazonServiceException error) when (error.StatusCode != 0)
        {
            throw error switch
            {
                { StatusCode: HttpStatusCode.NotFound, ErrorCode: not NoBucket } => new FileNotFoundException($"{address} does not exist."),
                { ErrorCode: "InvalidObjectState" or "AccessDenied" } => Failure(Explain(error), new UnauthorizedAccessException()),
                _ => Failure(Explain(error)),
            };
        }
        catch (XmlException)
        {
            // The endpoint is not an S3 API. It may be the web console of a store, which has another port.
            throw Failure("the answer is not from an S3 store");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw Failure("the store does not answer in time");
        }
        catch (Exception error) when (error is AmazonServiceException or AmazonClientException or HttpRequestException)
        {
            HttpRequestException? cause = error as HttpRequestException ?? error.InnerException as HttpRequestException;
            throw Failure(cause is null ? "the store cannot be reached" : $"the store cannot be reached: {cause.Message}");
        }
    }

    // The library's exception is left out, since it would be logged as well.
    private IOException Failure(string reason, UnauthorizedAccessException? refusal = null) => new($"{address}: {reason}.", refusal);

    private static string Explain(AmazonServiceException error)
    {
        string code = error.ErrorCode is { Length: > 0 and < MaxCodeCharacters } errorCode && errorCode.All(char.IsAsciiLetterOrDigit) ? errorCode : "";
        string answer = $"the store answers {(int)error.StatusCode}{(code.Length > 0 ? $" ({code})" : "")}";
        return (error.StatusCode, code) switch
        {
            (_, NoBucket) => "there is no such bucket",
            (_, "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "InvalidToken" or "ExpiredToken") =>
                $"{answer}: it rejects the credentials",
            (_, "InvalidObjectState") => $"{answer}: the file is archived; restore it in the store first",
            (_, "RequestTimeTooSkewed") => $"{answer}: the clock of this machine differs too much from that of the store",
            (_, "AllAccessDisabled" or "AccountProblem" or "NotSignedUp") => $"{answer}: the account or the bucket is disabled",
            (_, "QuotaExceeded") => $"{answer}: the quota of the bucket is used up",
            (HttpStatusCode.Forbidden, "AccessDenied" or "Forbidden" or "") => $"{answer}: the credentials lack the required permission",
            (HttpStatusCode.MovedPermanently, _) or (_, "AuthorizationHeaderMalformed") => $"{answer}: the bucket is in another region",
            _ => answer,
        };
    }
}
