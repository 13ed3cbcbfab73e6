using System.Text.Json;
using WebEtcd.Node.Options;

namespace WebEtcd.Node.Notifications;

/// <summary>Decides whether a receiver has accepted a notification. Several services refuse with status 200.</summary>
internal static class AnswerRules
{
    /// <summary>Returns why the answer is no acceptance; null if it is one. The text contains nothing of the body.</summary>
    /// <param name="body">Without white space at its ends.</param>
    public static string? FindProblem(MessageFormat format, int status, string body)
    {
        string? fault = (status / 100) switch
        {
            2 => FindFault(format, body),
            3 => ", a redirect. Give --notify-url the final address",
            _ when status is 401 or 403 => ", so it lacks the right password or token",
            _ => "",
        };
        return fault is null ? null : $"it answered with status {status}{fault}";
    }

    /// <summary>
    /// Whether the receiver may show a message in spite of this answer. Some scripts handle it, and then answer with a page or a redirect.
    /// </summary>
    public static bool MayHaveArrived(int status, string body) =>
        status is 302 or 303 || (status / 100 == 2 && !IsRefusal(body, ParseJson(body)));

    private static string? FindFault(MessageFormat format, string body)
    {
        // A login page, or the start page of a server that does not know the path.
        // The content type proves nothing, because simple servers call any text HTML.
        if (body.StartsWith('<') && (Has(body, "<html") || Has(body, "<!doctype html")))
        {
            return ", but with a web page instead of a confirmation";
        }

        JsonElement? json = ParseJson(body);
        if (IsRefusal(body, json))
        {
            return ", but with an error in the body";
        }

        // The known services answer with nothing, with "ok", or with JSON, such as the 1 of Teams. Any other program may answer any text.
        bool isExpected = format == MessageFormat.Json || json is not null || body.Length == 0
            || body.Equals("ok", StringComparison.OrdinalIgnoreCase);
        return isExpected ? null : ", but with a text that is no confirmation of this service";
    }

    private static bool IsRefusal(string body, JsonElement? json) => json is { ValueKind: JsonValueKind.Object } fields
        ? IsRefusal(fields)
        : body.StartsWith("Webhook message delivery failed", StringComparison.Ordinal)
            || body.StartsWith("Microsoft Teams endpoint returned HTTP error", StringComparison.Ordinal);

    private static bool IsRefusal(JsonElement answer)
    {
        JsonValueKind KindOf(string name) => answer.TryGetProperty(name, out JsonElement value) ? value.ValueKind : JsonValueKind.Undefined;
        long NumberOf(string name) =>
            KindOf(name) == JsonValueKind.Number && answer.GetProperty(name).TryGetInt64(out long code) ? code : 0;

        // Slack has "ok", Rocket.Chat "success", DingTalk and WeCom "errcode", and Feishu "code" with "msg".
        // Some relays repeat the HTTP status as their "code".
        return KindOf("ok") == JsonValueKind.False
            || KindOf("success") == JsonValueKind.False
            || NumberOf("errcode") != 0
            || (KindOf("msg") == JsonValueKind.String && NumberOf("code") is not (0 or (>= 200 and < 300)));
    }

    private static JsonElement? ParseJson(string body)
    {
        try
        {
            return JsonElement.Parse(body);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static bool Has(string body, string tag) => body.Contains(tag, StringComparison.OrdinalIgnoreCase);
}
