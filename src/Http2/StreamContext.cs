using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace WebEtcd.Http2;

/// <summary>The features behind the <see cref="HttpContext"/> of a request, in one object that is reused.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The source has neither a timer nor a wait handle, and is reused together with this object.")]
internal sealed class StreamContext :
    IFeatureCollection,
    IHttpRequestFeature,
    IRequestBodyPipeFeature,
    IHttpRequestBodyDetectionFeature,
    IHttpRequestLifetimeFeature,
    IHttpResetFeature,
    IHttpResponseFeature,
    IHttpResponseBodyFeature,
    IHttpResponseTrailersFeature
{
    private readonly Http2Stream _stream;
    private readonly IFeatureCollection _connectionFeatures;
    private readonly DefaultHttpContext _http;
    private readonly HeaderDictionary _requestHeaders = [];
    private readonly HeaderDictionary _responseHeaders = [];
    private IHeaderDictionary _trailers = new HeaderDictionary();
    private CancellationTokenSource _aborted = new();
    private FeatureCollection? _addedFeatures;

    public StreamContext(Http2Stream stream, IFeatureCollection connection)
    {
        _stream = stream;
        _connectionFeatures = connection;
        _http = new DefaultHttpContext(this);
    }

    public HttpContext Http => _http;

    public IRequestWindow Window => _stream;

    public string Protocol { get; set; } = HttpProtocol.Http2;

    public string Scheme { get; set; } = "";

    public string Method { get; set; } = "";

    public string PathBase { get; set; } = "";

    public string Path { get; set; } = "";

    public string QueryString { get; set; } = "";

    public string RawTarget { get; set; } = "";

    public int StatusCode { get; set; } = StatusCodes.Status200OK;

    public string? ReasonPhrase { get; set; }

    public CancellationToken RequestAborted { get => _aborted.Token; set => throw new NotSupportedException(); }

    public bool CanHaveBody => true;

    public bool HasStarted => _stream.HasSentHeader;

    IHeaderDictionary IHttpRequestFeature.Headers { get => _requestHeaders; set => throw new NotSupportedException(); }

    IHeaderDictionary IHttpResponseFeature.Headers { get => _responseHeaders; set => throw new NotSupportedException(); }

    IHeaderDictionary IHttpResponseTrailersFeature.Trailers { get => _trailers; set => _trailers = value; }

    Stream IHttpRequestFeature.Body { get => _stream.RequestBody.AsStream(); set => throw new NotSupportedException(); }

    Stream IHttpResponseFeature.Body { get => _stream.ResponseBody.AsStream(); set => throw new NotSupportedException(); }

    PipeReader IRequestBodyPipeFeature.Reader => _stream.RequestBody;

    Stream IHttpResponseBodyFeature.Stream => _stream.ResponseBody.AsStream();

    PipeWriter IHttpResponseBodyFeature.Writer => _stream.ResponseBody;

    bool IFeatureCollection.IsReadOnly => false;

    /// <summary>Whether the header exceeds <see cref="Http2Input.MaxHeaderListBytes"/>. The application must then refuse the request.</summary>
    public bool IsHeaderTooLarge { get; set; }

    int IFeatureCollection.Revision => _addedFeatures?.Revision ?? 0;

    object? IFeatureCollection.this[Type key]
    {
        get => key.IsInstanceOfType(this) ? this : _addedFeatures?[key] ?? _connectionFeatures[key];
        set => AddedFeatures[key] = value;
    }

    private FeatureCollection AddedFeatures => _addedFeatures ??= new FeatureCollection();

    public TFeature? Get<TFeature>() => this is TFeature ownFeature ? ownFeature : _addedFeatures is { } features && features.Get<TFeature>() is { } addedFeature ? addedFeature : _connectionFeatures.Get<TFeature>();

    public void Set<TFeature>(TFeature? instance) => AddedFeatures.Set(instance);

    public IEnumerator<KeyValuePair<Type, object>> GetEnumerator() => ((IEnumerable<KeyValuePair<Type, object>>?)_addedFeatures ?? []).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Sets the header of a request. Returns false if it is malformed (RFC 9113, sections 8.2 and 8.3).</summary>
    public bool TrySetHeader(List<HeaderField> fields)
    {
        bool isRegular = false;
        foreach ((string name, string value) in fields)
        {
            if (name.StartsWith(':'))
            {
                if (isRegular || !TrySetPseudoField(name, value))
                {
                    return false;
                }
            }
            else if (HeaderRules.IsAllowed(name, value))
            {
                isRegular = true;
                _requestHeaders.Append(name, value);
            }
            else
            {
                return false;
            }
        }

        int query = RawTarget.IndexOf('?', StringComparison.Ordinal);
        Path = query < 0 ? RawTarget : RawTarget[..query];
        QueryString = query < 0 ? "" : RawTarget[query..];
        return Method.Length > 0 && Scheme.Length > 0 && (Path.StartsWith('/') || (Path == "*" && HttpMethods.IsOptions(Method)));
    }

    public long? ContentLength => _requestHeaders.ContentLength;

    public byte[] EncodeHeader() => HeaderBlock.EncodeHeader(StatusCode, _responseHeaders);

    public byte[]? EncodeTrailer() => HeaderBlock.EncodeTrailer(_trailers);

    public void Abort() => _ = _aborted.CancelAsync();

    /// <summary>Clears the request and the response, for the next request.</summary>
    public void Reset()
    {
        _requestHeaders.Clear();
        _responseHeaders.Clear();
        _trailers.Clear();
        _addedFeatures = null;
        Method = Scheme = RawTarget = "";
        StatusCode = StatusCodes.Status200OK;
        if (!_aborted.TryReset())
        {
            _aborted = new CancellationTokenSource();
        }

        _http.Uninitialize();
        _http.Initialize(this);
    }

    void IHttpResetFeature.Reset(int errorCode) => _stream.Reset((Http2Error)errorCode);

    void IHttpResponseFeature.OnStarting(Func<object, Task> callback, object state) => throw new NotSupportedException();

    void IHttpResponseFeature.OnCompleted(Func<object, Task> callback, object state) => throw new NotSupportedException();

    void IHttpResponseBodyFeature.DisableBuffering()
    {
    }

    Task IHttpResponseBodyFeature.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHttpResponseBodyFeature.SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken) => throw new NotSupportedException();

    Task IHttpResponseBodyFeature.CompleteAsync() => Task.CompletedTask;

    /// <summary>Sets a pseudo-header field. Returns false if the field is unknown or repeated.</summary>
    private bool TrySetPseudoField(string name, string value)
    {
        switch (name)
        {
            case ":method" when Method.Length == 0:
                Method = value;
                return true;
            case ":scheme" when Scheme.Length == 0:
                Scheme = value;
                return true;
            case ":path" when RawTarget.Length == 0:
                RawTarget = value;
                return true;
            case ":authority" when !_requestHeaders.ContainsKey("Host"):
                _requestHeaders["Host"] = value;
                return true;
            default:
                return false;
        }
    }
}
