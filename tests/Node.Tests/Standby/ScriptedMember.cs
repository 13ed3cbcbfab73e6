using System.Buffers.Binary;
using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>A member of a source that answers unary calls as a test says, for states in which a real etcd cannot be held.</summary>
internal sealed class ScriptedMember(WebApplication app) : IAsyncDisposable
{
    private const int FrameHeaderBytes = 5;

    public Uri Address => new(app.Urls.Single());

    /// <param name="answer">Gets the name of the method and the token. Throws an <see cref="EtcdException"/> for an error.</param>
    public static async Task<ScriptedMember> StartAsync(Func<string, string?, IMessage> answer)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(
            static kestrel => kestrel.Listen(IPAddress.Loopback, 0, static port => port.Protocols = HttpProtocols.Http2));
        WebApplication app = builder.Build();
        app.Run(http => AnswerAsync(http, answer));
        await app.StartAsync(TestContext.Current.CancellationToken);
        return new ScriptedMember(app);
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private static async Task AnswerAsync(HttpContext http, Func<string, string?, IMessage> answer)
    {
        // A stream of requests stays open, and gets one answer.
        await (http.Request.Path.Value!.EndsWith("/Watch", StringComparison.Ordinal)
            ? http.Request.Body.ReadExactlyAsync(new byte[FrameHeaderBytes], http.RequestAborted).AsTask()
            : http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted));
        http.Response.ContentType = "application/grpc";
        try
        {
            byte[] message = answer(http.Request.Path.Value!.Split('/')[^1], http.Request.Headers["token"]).ToByteArray();
            byte[] frame = [.. new byte[FrameHeaderBytes], .. message];
            BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
            await http.Response.Body.WriteAsync(frame, http.RequestAborted);
            http.Response.AppendTrailer("grpc-status", "0");
        }
        catch (EtcdException error)
        {
            http.Response.Headers["grpc-status"] = FormattableString.Invariant($"{(int)error.Error.Code}");
            http.Response.Headers["grpc-message"] = error.Error.Message;
        }
    }
}
