using System.Globalization;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Security;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Downloads;

/// <summary>Downloads the value of one key. Always as an attachment: a value can be an HTML page, which must not run on this origin.</summary>
internal static class ValueEndpoint
{
    public static void MapValue(this IEndpointRouteBuilder endpoints) => endpoints.MapGet(PageLinks.Value, SendAsync).ExcludeFromDescription();

    private static async Task SendAsync(HttpContext http)
    {
        CancellationToken aborted = http.RequestAborted;
        string name = http.Request.Query["key"].ToString();
        _ = long.TryParse(http.Request.Query["rev"], NumberStyles.None, CultureInfo.InvariantCulture, out long revision);
        try
        {
            var user = PageUser.Of(http);
            PageServices services = http.RequestServices.GetRequiredService<PageServices>();
            ReadOnlyMemory<byte>? middle =
                LongKeys.HasMark(name) ? await LongKeys.FindAsync(name, services.Get<IChangeLogService>(), user.Call(aborted)) : null;
            byte[] key = KeyText.Parse(name);
            GC.KeepAlive(middle);
            if (services.Masks.IsMasked(key))
            {
                throw new EtcdException(Masks.Refusal);
            }

            RangeRequest range = new() { Key = ByteString.CopyFrom(key), Revision = revision };
            RangeResponse answer = await services.GetKeysWithSecrets().RangeAsync(range, user.Call(aborted));
            if (answer.Kvs.FirstOrDefault() is not { } pair)
            {
                await Download.RefuseAsync(http, StatusCodes.Status404NotFound, "There is no such key.");
                return;
            }

            ContentDispositionHeaderValue disposition = new("attachment");
            disposition.SetHttpFileName(await services.Ledger.InterpretAsync(() => FileName(key, pair.Value.Memory), user.Call(aborted)));
            http.Response.Headers.ContentDisposition = disposition.ToString();
            http.Response.ContentType = "application/octet-stream";
            http.Response.ContentLength = pair.Value.Length;
            await http.Response.Body.WriteAsync(pair.Value.Memory, aborted);
        }
        catch (EtcdException error)
        {
            await Download.RefuseAsync(http, error);
        }
        catch (OperationCanceledException) when (aborted.IsCancellationRequested)
        {
            // Cancelled in the browser.
        }
    }

    /// <summary>The last part of the key, with an extension that fits the value when it has none.</summary>
    private static string FileName(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        string name = KeyText.LastPart(key);
        name = name.Length == 0 ? "value" : name;
        return name.Contains('.', StringComparison.Ordinal) ? name : name + ValueText.Suggest(value) switch
        {
            ValueFormat.Json => ".json",
            ValueFormat.Yaml => ".yaml",
            ValueFormat.Toml => ".toml",
            ValueFormat.Xml => ".xml",
            ValueFormat.Pem => ".pem",
            ValueFormat.Image => "." + ImageType.Of(value.Span)!.Split('/')[1],
            ValueFormat.Text => ".txt",
            _ => KeyText.IsText(value.Span) ? ".json" : ".bin",
        };
    }
}
