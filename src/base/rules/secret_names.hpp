// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace nebis::base {

/// The members that hold a password or a login token. Names are compared without case, "_" and "-".
inline constexpr std::string_view secret_names =
    "password,passwd,passwordhash,passworddigest,hashedpassword,encryptedpassword,newpassword,oldpassword,"
    "currentpassword,confirmpassword,accesstoken,refreshtoken,idtoken,authtoken,sessiontoken,logintoken,tokenvalue,jwt";

}  // namespace nebis::base
