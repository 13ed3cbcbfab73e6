using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>One call of the API, with its key and its parameters.</summary>
internal sealed class RestCall
{
    public const string KeyParameter = "key";

    private static readonly byte[] FirstKey = [0];

    private readonly UndecodedPath _target;

    /// <exception cref="ProblemException">The key or a parameter is badly encoded, or the key is given twice.</exception>
    public RestCall(HttpContext http, UndecodedPath target, CallContext context)
    {
        Http = http;
        Context = context;
        _target = target;
        Query = new QueryParameters(http.Request.QueryString.Value, IsWrite);
        byte[] pathKey = PercentText.Decode(target.Key);
        byte[]? queryKey = Query.GetBytes(KeyParameter);
        if (pathKey.Length > 0 && queryKey is not null)
        {
            throw QueryParameters.Invalid(KeyParameter, "is given although the path names a key; give one of the two");
        }

        Key = queryKey ?? pathKey;
    }

    public HttpContext Http { get; }

    public CallContext Context { get; }

    public QueryParameters Query { get; }

    /// <summary>The key or the prefix; empty for all keys.</summary>
    public byte[] Key { get; }

    /// <summary>Whether the call is for all keys that begin with <see cref="Key"/>.</summary>
    public bool IsPrefix => Query.GetFlag("prefix") || Key.Length == 0;

    /// <summary>The last event that the client received before it reconnected; null for a new stream.</summary>
    public string? LastEventId => Http.Request.Headers["Last-Event-ID"].ToString() is { Length: > 0 } text ? text : null;

    /// <summary>First key of the range in requests of etcd, which do not allow empty keys.</summary>
    public byte[] RangeStart => Key.Length == 0 ? FirstKey : Key;

    /// <summary>End of the range in requests of etcd; empty for a single key.</summary>
    public byte[] RangeEnd => IsPrefix ? KeyRange.EndOfPrefix(Key) : [];

    public bool IsWrite => !HttpMethods.IsGet(Http.Request.Method) && !HttpMethods.IsHead(Http.Request.Method);

    /// <summary>Makes the call a parameter of handlers.</summary>
    public static ValueTask<RestCall?> BindAsync(HttpContext http) => new(http.Features.Get<RestCall>());

    /// <summary>For a route whose known parameters depend on the call.</summary>
    public void AllowParameters(params string[] parameters) => Query.AllowParameters([KeyParameter, .. parameters]);

    /// <exception cref="ProblemException">The call names no key.</exception>
    public void RequireKey()
    {
        if (Key.Length == 0)
        {
            throw new ProblemException(400, "no_key", $"Name a key behind {UndecodedPath.Root}/keys/, or in the parameter 'key'.");
        }
    }

    /// <exception cref="ProblemException">The call is a write without a key, and its path ends with the slash after the resource.</exception>
    public void RefuseBareSlash()
    {
        if (IsWrite && _target.Key is "" && Key.Length == 0)
        {
            throw new ProblemException(
                400,
                "no_key",
                $"Nothing follows {UndecodedPath.Root}/{_target.Resource}/, as after an unset variable. "
                    + "Put the key or folder behind the slash. If none is meant, leave out the slash.");
        }
    }

    /// <summary>For a write that takes all keys if it has no folder. An unset variable of a script must not widen it so.</summary>
    /// <exception cref="ProblemException">The parameter 'key' is given, but empty.</exception>
    public void RefuseEmptyFolder()
    {
        if (Query.GetBytes(KeyParameter) is [])
        {
            throw new ProblemException(400, "no_key", "The parameter 'key' is empty. Name a folder in it, or leave it out for all keys.");
        }
    }
}

/// <summary>Settings of <c>/api/v1</c>.</summary>
internal sealed class RestApiOptions
{
    /// <summary>Maximum size of a request body in bytes, as etcd's --max-request-bytes.</summary>
    public long MaxRequestBytes { get; set; } = 1536 * 1024;

    /// <summary>Maximum number of operations in a transaction (etcd's <c>--max-txn-ops</c>).</summary>
    public int MaxTxnOps { get; set; } = 128;

    /// <summary>An idle watch sends a comment after this time. Proxies usually close idle connections after a minute.</summary>
    public TimeSpan Heartbeat { get; set; } = TimeSpan.FromSeconds(15);
}
