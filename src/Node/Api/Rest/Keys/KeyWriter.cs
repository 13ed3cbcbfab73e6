using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>Writes one key: the body is the value.</summary>
internal sealed class KeyWriter(IKeyValueService keys, ILeaseService leases, long maxRequestBytes)
{
    public async Task HandleAsync(RestCall call)
    {
        call.RequireKey();
        IReadOnlyList<Compare> conditions = Preconditions.Of(call);
        ByteString value = await ValueBody.ReadAsync(call, maxRequestBytes);
        RefuseCutRequest(call.Http, value);
        PutLease lease = await PutLease.CreateAsync(call, leases);
        long revision;
        try
        {
            PutRequest put = new() { Key = ByteString.CopyFrom(call.Key), Value = value, Lease = lease.Id };
            revision = conditions.Count == 0 ? (await keys.PutAsync(put, call.Context)).Header.Revision : await PutIfAsync(put, conditions, call.Context);
        }
        catch (Exception e) when (e is ProblemException or Shared.Errors.EtcdException)
        {
            await lease.RevokeIfRefusedAsync(e, call, leases);
            throw;
        }

        // An unconditional write does not reveal whether the key is new, because the client may lack the right to read it.
        bool isCreated = call.Http.Request.Headers.IfNoneMatch == "*";
        call.Http.Response.Headers.ETag = EntityTags.Of(revision);
        WrittenKeyBody body = new(call.Key, revision, lease.Id, lease.TtlSeconds);
        await JsonResponse.WriteAsync(call.Http, body, isCreated ? StatusCodes.Status201Created : StatusCodes.Status200OK);
    }

    /// <summary>
    /// curl sends the line breaks of a note as they are. They end the headers before Content-Length, so the value seems to be empty.
    /// Without a note, a PUT needs no body: scripts write keys that way whose existence is all that counts.
    /// </summary>
    private static void RefuseCutRequest(HttpContext http, ByteString value)
    {
        // Kestrel's CanHaveBody would not do: for an empty pipe over HTTP/2, it depends on when the last frame arrives.
        HttpRequest request = http.Request;
        bool isBodyAbsent = value.IsEmpty && request is { ContentLength: null, Headers.TransferEncoding.Count: 0 };
        if (!isBodyAbsent || !NoteHeader.IsIn(request.Headers))
        {
            return;
        }

        if (!HttpProtocol.IsHttp2(request.Protocol))
        {
            // The rest of the note must not be read as the next request.
            http.Response.Headers.Connection = "close";
        }

        const string Detail = "The request has a note, but neither Content-Length nor a body, so nothing was written. "
            + "Probably the note or another header contains a line break, which cuts a request short. Send the note as one line. "
            + "To write an empty value, send Content-Length: 0 (curl -d '').";
        throw new ProblemException(400, "no_body", Detail);
    }

    private async ValueTask<long> PutIfAsync(PutRequest put, IReadOnlyList<Compare> conditions, CallContext context)
    {
        TxnRequest request = new() { Compare = { conditions }, Success = { new RequestOp { RequestPut = put } }, Failure = { Preconditions.ReadTag(put.Key) } };
        TxnResponse response = await keys.TxnAsync(request, context);
        return response.Succeeded ? response.Header.Revision : throw Preconditions.Refusal(response);
    }
}

/// <summary>The lease of a written key: a new lease for <c>?ttl=</c>, an existing lease for <c>?lease=</c>, otherwise none.</summary>
/// <param name="Id">ID of the lease; 0 for none.</param>
/// <param name="TtlSeconds">The granted time to live; 0 unless the lease was created for this key.</param>
internal sealed record PutLease(long Id, long TtlSeconds)
{
    public static async ValueTask<PutLease> CreateAsync(RestCall call, ILeaseService leases)
    {
        long? ttl = call.Query.GetSeconds("ttl", 1, long.MaxValue);
        if (call.Query.GetText("lease") is { } id)
        {
            return ttl is null ? new PutLease(LeaseText.Parse(id), 0) : throw QueryParameters.Invalid("ttl", "creates a new lease; use either 'ttl' or 'lease'");
        }

        if (ttl is null)
        {
            return new PutLease(0, 0);
        }

        LeaseGrantResponse granted = await leases.GrantAsync(new LeaseGrantRequest { TTL = ttl.Value }, call.Context);
        return new PutLease(granted.ID, granted.TTL);
    }

    /// <summary>Revokes a new lease if its key was not written. If the outcome of the write is unknown, the lease stays and expires by itself.</summary>
    public async ValueTask RevokeIfRefusedAsync(Exception failure, RestCall call, ILeaseService leases)
    {
        bool isRefused = failure is ProblemException
            || failure is EtcdException { Error.Code: not (StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Canceled or StatusCode.Unknown or StatusCode.Internal) };
        if (TtlSeconds == 0 || !isRefused)
        {
            return;
        }

        try
        {
            await leases.RevokeAsync(new LeaseRevokeRequest { ID = Id }, call.Context);
        }
        catch (Exception e) when (e is EtcdException or OperationCanceledException)
        {
            // The lease expires by itself.
        }
    }
}

/// <summary>Reads the body of a call without decoding it.</summary>
internal static class ValueBody
{
    /// <exception cref="ProblemException">The body is too large, or is not the plain value.</exception>
    public static async ValueTask<ByteString> ReadAsync(RestCall call, long maxBytes, string limit = "this server takes (--max-request-bytes)")
    {
        HttpContext http = call.Http;
        RequirePlainValue(http.Request);
        if (http.Request.ContentLength > maxBytes)
        {
            throw TooLarge(http, maxBytes, limit);
        }

        ReadResult read = await HttpBuffers.ReadBodyAsync(http, maxBytes, call.Context);
        byte[]? value = read.Buffer.Length > maxBytes ? null : read.Buffer.ToArray();
        http.Request.BodyReader.AdvanceTo(read.Buffer.End);
        return value is null ? throw TooLarge(http, maxBytes, limit) : UnsafeByteOperations.UnsafeWrap(value);
    }

    // Refuses forms, encoded bodies and parts: their bytes would be stored as they are.
    private static void RequirePlainValue(HttpRequest request)
    {
        if (request.ContentType?.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) == true)
        {
            string how = HttpMethods.IsPut(request.Method) ? "value: curl -T FILE, or --data-binary @FILE -X PUT" : "file: curl --data-binary @FILE";
            throw new ProblemException(415, "not_plain", $"The body is a form. Send the plain {how}.");
        }

        if (request.Headers.ContentEncoding.ToString() is not ("" or "identity"))
        {
            throw new ProblemException(415, "not_plain", "Values are stored unchanged, and readers would not know this encoding. Send the value without Content-Encoding.");
        }

        if (request.Headers.ContentRange.Count > 0)
        {
            throw new ProblemException(400, "not_whole", "Parts of values cannot be written. Send the whole value.");
        }
    }

    private static ProblemException TooLarge(HttpContext http, long maxBytes, string limit)
    {
        // The server does not read the rest of the body, so the connection cannot be reused.
        http.Response.Headers.Connection = "close";
        return new ProblemException(413, "too_large", $"The body is larger than the {maxBytes} bytes that {limit}.");
    }
}
