using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Amazon.S3.Model;

namespace WebEtcd.Node.Backups;

/// <summary>
/// Uploads a file of unknown length, with one part of it in memory. The file appears in the bucket only when it is complete: the store
/// verifies the checksum of each part, and joins the parts in one step.
/// </summary>
internal sealed class S3Upload(S3Calls calls)
{
    /// <summary>A store accepts 10,000 parts, so a backup may have 156 GiB.</summary>
    private const int PartBytes = 16 << 20;

    private readonly S3Address _file = calls.Address;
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
            await AbandonAsync(calls, _uploadId);
            throw;
        }
    }

    /// <summary>Deletes the parts of an unfinished upload. If the store does not answer, the next pruning deletes them.</summary>
    public static async Task AbandonAsync(S3Calls calls, string id)
    {
        AbortMultipartUploadRequest request = new() { BucketName = calls.Address.Bucket, Key = calls.Address.Path, UploadId = id };
        try
        {
            await calls.SendAsync((client, timeout) => client.AbortMultipartUploadAsync(request, timeout), S3Deadlines.Cleanup, default);
        }
        catch (IOException)
        {
            // The caller reports the first error.
        }
    }

    private async Task<string> BeginAsync(CancellationToken cancellation)
    {
        InitiateMultipartUploadRequest request = new() { BucketName = _file.Bucket, Key = _file.Path };
        InitiateMultipartUploadResponse response = await calls.SendAsync(
            (client, timeout) => client.InitiateMultipartUploadAsync(request, timeout), S3Deadlines.Upload, cancellation);
        return response.UploadId ?? throw calls.Failure("the answer is not from an S3 store");
    }

    private async Task SendPartAsync(ReadOnlyMemory<byte> part, CancellationToken cancellation)
    {
        _uploadId ??= await BeginAsync(cancellation);
        UploadPartRequest request = new()
        {
            BucketName = _file.Bucket,
            Key = _file.Path,
            UploadId = _uploadId,
            PartNumber = _parts.Count + 1,
            PartSize = part.Length,
            InputStream = new ReadOnlyMemoryStream(part),
            MD5Digest = ChecksumOf(part),
            UseChunkEncoding = false,
        };
        UploadPartResponse response = await calls.SendAsync(
            (client, timeout) => client.UploadPartAsync(request, timeout), S3Deadlines.Upload, cancellation);
        _parts.Add(new PartETag(request.PartNumber.Value, response.ETag));
    }

    private async Task FinishAsync(ReadOnlyMemory<byte> lastPart, CancellationToken cancellation)
    {
        if (_uploadId is null)
        {
            PutObjectRequest upload = new()
            {
                BucketName = _file.Bucket,
                Key = _file.Path,
                InputStream = new ReadOnlyMemoryStream(lastPart),
                MD5Digest = ChecksumOf(lastPart),
                UseChunkEncoding = false,
            };
            await calls.SendAsync((client, timeout) => client.PutObjectAsync(upload, timeout), S3Deadlines.Upload, cancellation);
            return;
        }

        await SendPartAsync(lastPart, cancellation);
        CompleteMultipartUploadRequest join = new() { BucketName = _file.Bucket, Key = _file.Path, UploadId = _uploadId, PartETags = _parts };
        await calls.SendAsync((client, timeout) => client.CompleteMultipartUploadAsync(join, timeout), S3Deadlines.Join, cancellation);
    }

    /// <summary>Returns the MD5 of a part, since all stores support MD5, and buckets with a retention period require it.</summary>
    [SuppressMessage("Security", "CA5351", Justification = "It only detects transmission errors; encryption authenticates the content.")]
    private static string ChecksumOf(ReadOnlyMemory<byte> part) => Convert.ToBase64String(MD5.HashData(part.Span));
}
