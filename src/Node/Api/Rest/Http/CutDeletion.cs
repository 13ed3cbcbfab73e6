using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>
/// curl sends the line breaks of a note as they are. In HTTP/1 they end the headers early, so a DELETE loses its If-Match and is still a
/// valid request. The only trace is the rest of the request, which waits on the connection.
/// </summary>
internal static class CutDeletion
{
    /// <exception cref="ProblemException">The request is a DELETE with a note and no body, and further bytes have arrived.</exception>
    public static void Refuse(HttpContext http)
    {
        HttpRequest request = http.Request;
        if (HttpMethods.IsDelete(request.Method)
            && !HttpProtocol.IsHttp2(request.Protocol)
            && NoteHeader.IsIn(request.Headers)
            && !http.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody
            && HasUnreadBytes(http.Features.GetRequiredFeature<IConnectionTransportFeature>().Transport.Input))
        {
            // The rest of the note must not be read as the next request.
            http.Response.Headers.Connection = "close";
            throw new ProblemException(
                400,
                "cut_request",
                "More text follows the headers, as after a line break in the note. Headers such as If-Match may be lost, so nothing was deleted. "
                    + "Send a note of one line, and no further request before the response.");
        }
    }

    /// <summary>Kestrel does not read the connection while it handles a request without a body.</summary>
    private static bool HasUnreadBytes(PipeReader input)
    {
        if (!input.TryRead(out ReadResult read))
        {
            return false;
        }

        bool hasBytes = !read.Buffer.IsEmpty;
        input.AdvanceTo(read.Buffer.Start);
        return hasBytes;
    }
}
