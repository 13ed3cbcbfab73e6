using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using Amazon.S3;
using Amazon.S3.Model;

namespace WebEtcd.Node.Backups;

/// <summary>Reads a file of a bucket. If the connection breaks or stalls, it asks for the rest of the file.</summary>
internal sealed class S3Download : ForwardStream
{
    /// <summary>The number of attempts in a row that may bring no new bytes. A command goes on while it has <see cref="DownloadPauses"/>.</summary>
    public const int MaxAttempts = 3;

    /// <summary>The number of those attempts that may wait for their headers in vain.</summary>
    private const int MaxSilentRequests = 2;

    private readonly S3Calls _calls;
    private Stream? _body;
    private bool _hasEnded;
    private int _failedAttempts;
    private int _silentRequests;

    /// <summary>The number of bytes that the caller has received.</summary>
    private long _position;

    /// <summary>The offset of the body's next byte in the file. It is behind the position if the store has ignored the range.</summary>
    private long _bodyPosition;

    /// <summary>Null if the store has not said it, like <see cref="_tag"/>.</summary>
    private long? _length;

    private string? _tag;

    private S3Download(S3Calls calls) => _calls = calls;

    /// <inheritdoc cref="S3Calls.WaitAsync"/>
    public static async Task<Stream> OpenAsync(S3Calls calls, CancellationToken cancellation)
    {
        var download = new S3Download(calls);
        await download.ReadOrResumeAsync(Memory<byte>.Empty, cancellation);
        return download;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        new(ReadOrResumeAsync(buffer, cancellationToken));

    protected override void Dispose(bool disposing)
    {
        CloseBody();
        base.Dispose(disposing);
    }

    /// <summary>Returns null if the range begins at the end of the file, as each range of an empty file does.</summary>
    private static async Task<GetObjectResponse?> GetAsync(AmazonS3Client client, GetObjectRequest request, CancellationToken timeout)
    {
        try
        {
            return await client.GetObjectAsync(request, timeout);
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return null;
        }
    }

    /// <param name="buffer">Empty to send only the request.</param>
    private async Task<int> ReadOrResumeAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (!_hasEnded)
        {
            try
            {
                if (_body is null)
                {
                    await RequestAsync(cancellation);
                }

                return _hasEnded || buffer.IsEmpty ? 0 : await ReadBodyAsync(buffer, cancellation);
            }
            catch (IOException error)
            {
                if (error is FileNotFoundException || PlaceErrors.IsRefusal(error) || !await PrepareNextAttemptAsync(error, cancellation))
                {
                    throw;
                }
            }
        }

        return 0;
    }

    /// <summary>Returns false if the download gives up.</summary>
    private async Task<bool> PrepareNextAttemptAsync(IOException error, CancellationToken cancellation)
    {
        S3Trouble trouble = S3Calls.TroubleOf(error);
        bool lacksHeaders = _body is null && trouble == S3Trouble.Silence;
        CloseBody();
        _failedAttempts++;
        if (lacksHeaders)
        {
            return ++_silentRequests < MaxSilentRequests;
        }

        if (_failedAttempts > 0 && trouble == S3Trouble.Outage && _calls.Settings.Pauses?.Take(error) is { } pause)
        {
            await Task.Delay(pause, _calls.Settings.Time, cancellation);
            return true;
        }

        return _failedAttempts < MaxAttempts;
    }

    private async Task RequestAsync(CancellationToken cancellation)
    {
        // Without a range, the library would compare the ETag with a checksum of the file, but not every store uses a checksum as ETag.
        var range = new ByteRange(string.Create(CultureInfo.InvariantCulture, $"bytes={_position}-"));
        GetObjectRequest request = new() { BucketName = _calls.Address.Bucket, Key = _calls.Address.Path, ByteRange = range };
        GetObjectResponse? response = await _calls.SendAsync(
            (client, timeout) => GetAsync(client, request, timeout), S3Deadlines.Headers, cancellation);
        _body = response?.ResponseStream;
        (long start, long? length) = response is null ? (_position, _position) : RangeOf(response);
        string? tag = string.IsNullOrEmpty(response?.ETag) ? null : response.ETag;

        // The bytes of two versions would look like a damaged file.
        if ((_length ?? length) != (length ?? _length) || (_tag ?? tag) != (tag ?? _tag))
        {
            throw _calls.Failure("the file was replaced while it was read");
        }

        _bodyPosition = start <= _position ? start : throw _calls.Failure("the store sends another part of the file than was requested");
        _length ??= length;
        _tag ??= tag;
        _hasEnded = _position == _length;
    }

    /// <summary>Returns the offset at which an answer begins, and the length of the whole file.</summary>
    private (long Start, long? Length) RangeOf(GetObjectResponse response)
    {
        if (ContentRangeHeaderValue.TryParse(response.ContentRange, out ContentRangeHeaderValue? range) && range.From is { } from)
        {
            return (from, range.Length);
        }

        long start = response.HttpStatusCode == HttpStatusCode.PartialContent ? _position : 0;
        return (start, response.ContentLength > 0 ? start + response.ContentLength : null);
    }

    private async Task<int> ReadBodyAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (true)
        {
            long repeatedBytes = _position - _bodyPosition;
            Memory<byte> part = repeatedBytes > 0 ? buffer[..(int)Math.Min(repeatedBytes, buffer.Length)] : buffer;
            int read = await _calls.WaitAsync(timeout => _body!.ReadAsync(part, timeout).AsTask(), S3Deadlines.Progress, cancellation);
            _bodyPosition += read;
            if (read == 0)
            {
                _hasEnded = repeatedBytes == 0 && _length is null;
                return _hasEnded ? 0 : throw _calls.Failure("the download ends before the end of the file", S3Trouble.Outage);
            }

            if (repeatedBytes == 0)
            {
                _position = _bodyPosition;
                _hasEnded = _position == _length;

                // The attempt that has brought these bytes does not count when it breaks.
                _failedAttempts = -1;
                _silentRequests = 0;
                _calls.Settings.Pauses?.Renew();
                return read;
            }
        }
    }

    private void CloseBody()
    {
        _body?.Dispose();
        _body = null;
    }
}
