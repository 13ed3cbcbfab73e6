using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Operations;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Growth;

/// <summary>Measures reads of many keys. One client sends them one after the other.</summary>
internal sealed class GrownReads : IDisposable
{
    private const string RangePath = "/etcdserverpb.KV/Range";
    private const int PageKeys = 500;
    private const int MinReads = 5;

    private readonly GrpcCaller _caller;
    private readonly KeySpace _keys;
    private readonly GrowthOptions _options;

    private GrownReads(GrpcCaller caller, KeySpace keys, GrowthOptions options) => (_caller, _keys, _options) = (caller, keys, options);

    public static async Task<GrownReads> ConnectAsync(DnsEndPoint server, KeySpace keys, GrowthOptions options)
        => new(await GrpcCaller.ConnectAsync(server), keys, options);

    /// <summary>Returns the median time in milliseconds of reading a page of 500 keys, starting with the middle key.</summary>
    public Task<double> PageMsAsync()
    {
        byte[] middle = _keys.FirstKey();
        KeySpace.WriteKey(middle, _keys.Keys / 2);
        return MedianMsAsync(CreateRequest(middle, request => request.Limit = PageKeys), response => response.Kvs.Count == PageKeys);
    }

    /// <summary>The median time in milliseconds of counting all keys.</summary>
    public Task<double> CountMsAsync() => MedianMsAsync(CreateRequest(_keys.FirstKey(), request => request.CountOnly = true), response => response.Count == _keys.Keys);

    public void Dispose() => _caller.Dispose();

    private RangeRequest CreateRequest(byte[] from, Action<RangeRequest> configure)
    {
        var request = new RangeRequest { Key = ByteString.CopyFrom(from), RangeEnd = ByteString.CopyFrom(_keys.RangeEnd()) };
        configure(request);
        return request;
    }

    private async Task<double> MedianMsAsync(RangeRequest request, Func<RangeResponse, bool> isExpected)
    {
        if (!isExpected(await _caller.CallAsync(RangePath, request, RangeResponse.Parser)))
        {
            throw new IOException($"the answer to {request} does not match the written keys");
        }
        byte[] bytes = request.ToByteArray();
        var times = new LatencyHistogram();
        var clock = Stopwatch.StartNew();
        while (times.Count < MinReads || clock.Elapsed.TotalSeconds < _options.WarmupSeconds + _options.Seconds)
        {
            bool isMeasured = clock.Elapsed.TotalSeconds >= _options.WarmupSeconds;
            long began = Stopwatch.GetTimestamp();
            await _caller.CallAsync(RangePath, bytes, _ => { });
            if (isMeasured)
            {
                times.Record((long)Stopwatch.GetElapsedTime(began).TotalNanoseconds);
            }
        }
        return times.Quantile(0.5) / 1e6;
    }
}
