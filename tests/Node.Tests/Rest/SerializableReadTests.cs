using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>Which ranges the parameter <c>serializable</c> makes. The store has the keys a/1 and a/2, at revision 3.</summary>
public sealed class SerializableReadTests(SerializableReadTests.Member member) : IClassFixture<SerializableReadTests.Member>
{
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("keys/a/1?")]
    [InlineData("keys/a/1?revision=2&")]
    [InlineData("keys?key=a/2&")]
    [InlineData("keys/a/?prefix&")]
    [InlineData("keys?keysOnly&revision=2&")]
    [InlineData("keys?limit=1&cursor=$next&")]
    public async Task Only_with_the_parameter_is_a_read_a_serializable_range(string target)
    {
        string next = JsonElement.Parse(await member.Client.GetStringAsync("keys?limit=1")).GetProperty("next").GetString()!;
        target = target.Replace("$next", next, StringComparison.Ordinal);
        member.Ranges.Clear();

        string expected = await member.Client.GetStringAsync(target);
        Assert.Equal(expected, await member.Client.GetStringAsync(target + "serializable=false"));
        Assert.Equal(expected, await member.Client.GetStringAsync(target + "serializable"));

        Assert.Equal([(false, false), (false, false), (true, false)], member.Ranges);
    }

    [Theory]
    [InlineData("keys/a/1?wait=0", "'wait'")]
    [InlineData("keys?wait=0", "'wait'")]
    [InlineData("keys?delimiter=/", "'delimiter'")]
    [InlineData("keys/a/1?revision=0s", "a 'revision' other than a number")]
    [InlineData("keys?revision=0s", "a 'revision' other than a number")]
    public async Task A_parameter_that_needs_a_quorum_is_refused(string target, string cause)
    {
        member.Ranges.Clear();
        using HttpResponseMessage refused = await member.Client.GetAsync(target + "&serializable");

        Assert.Equal(400, (int)refused.StatusCode);
        Assert.Contains($"'serializable' cannot be combined with {cause}", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Empty(member.Ranges);
        using HttpResponseMessage served = await member.Client.GetAsync(target + "&serializable=false");
        Assert.Equal(200, (int)served.StatusCode);
    }

    /// <summary>The tests only read, so they share this node.</summary>
    public sealed class Member : IAsyncLifetime
    {
        private AuthNode _node = null!;
        private WebApplication _app = null!;

        public HttpClient Client { get; } = new() { Timeout = Patience.Long };

        public ConcurrentQueue<(bool IsSerializable, bool AcceptsLocalState)> Ranges { get; } = [];

        public async ValueTask InitializeAsync()
        {
            _node = await AuthNode.StartAsync(Directory.CreateTempSubdirectory("webetcd-serializable-").FullName, []);
            Assert.Null(await _node.PutAsync("a/1", CallContext.None));
            Assert.Null(await _node.PutAsync("a/2", CallContext.None));
            FakeKeyValueService keys = new();
            keys.OnRange = (request, context) =>
            {
                Ranges.Enqueue((request.Serializable, context.AcceptsLocalState));
                return _node.Keys.RangeAsync(request, context);
            };
            WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            builder.Services.AddRestApiOf(_node);
            builder.Services.AddSingleton<IKeyValueService>(keys);
            _app = builder.Build();
            _app.UseUndecodedPaths();
            _app.UseRestApi();
            await _app.StartAsync();
            Client.BaseAddress = new Uri($"{_app.Urls.First()}/api/v1/");
        }

        public async ValueTask DisposeAsync()
        {
            Client.Dispose();
            await _app.DisposeAsync();
            await _node.DisposeAsync();
        }
    }
}
